package com.example.coroutines

import io.leasehold.Lease
import io.leasehold.LeaseClient
import io.leasehold.LeaseSpec
import java.time.Duration
import kotlinx.coroutines.NonCancellable
import kotlinx.coroutines.future.await
import kotlinx.coroutines.withContext

suspend fun <T> LeaseClient.withLease(spec: LeaseSpec, maxWait: Duration, work: suspend (Lease) -> T): T {
    val asked = acquireAsync(spec, maxWait)
    try {
        return work(asked.await())
    } finally {
        asked.cancel(false)
        withContext(NonCancellable) {
            // asks the future again, because a cancelled await() drops a lease that has just come
            asked.thenCompose { it.releaseAsync() }.exceptionally { null }.await()
        }
    }
}
