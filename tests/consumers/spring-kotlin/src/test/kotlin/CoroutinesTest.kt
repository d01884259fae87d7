package com.example.coroutines

import io.leasehold.Fence
import io.leasehold.LeaseClient
import io.leasehold.LeaseSpec
import io.leasehold.spring.Leased
import jakarta.validation.ConstraintViolationException
import jakarta.validation.constraints.Positive
import java.time.Duration
import kotlinx.coroutines.CoroutineStart
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.awaitCancellation
import kotlinx.coroutines.cancelAndJoin
import kotlinx.coroutines.coroutineScope
import kotlinx.coroutines.delay
import kotlinx.coroutines.launch
import kotlinx.coroutines.reactor.asCoroutineContext
import kotlinx.coroutines.runBlocking
import kotlinx.coroutines.withTimeoutOrNull
import org.assertj.core.api.Assertions.assertThat
import org.assertj.core.api.Assertions.assertThatThrownBy
import org.awaitility.Awaitility.await
import org.junit.jupiter.api.Test
import org.springframework.beans.factory.annotation.Autowired
import org.springframework.boot.autoconfigure.EnableAutoConfiguration
import org.springframework.boot.test.context.SpringBootTest
import org.springframework.context.annotation.Configuration
import org.springframework.r2dbc.core.DatabaseClient
import org.springframework.r2dbc.core.await
import org.springframework.r2dbc.core.awaitOne
import org.springframework.security.access.AccessDeniedException
import org.springframework.security.access.prepost.PreAuthorize
import org.springframework.security.authentication.TestingAuthenticationToken
import org.springframework.security.config.annotation.method.configuration.EnableReactiveMethodSecurity
import org.springframework.security.core.context.ReactiveSecurityContextHolder
import org.springframework.transaction.annotation.Transactional
import org.springframework.transaction.reactive.TransactionalOperator
import org.springframework.transaction.reactive.executeAndAwait
import org.springframework.validation.annotation.Validated

@Configuration(proxyBeanMethods = false)
@EnableAutoConfiguration
@EnableReactiveMethodSecurity
class Application

open class Accounts(private val database: DatabaseClient) {

    @Leased("account/#{#id}", waitFor = "30s")
    @Transactional
    open suspend fun deposit(id: Int, amount: Int) {
        save(id, balance(id) + amount)
    }

    open suspend fun balance(id: Int): Int =
        database.sql("SELECT balance FROM account WHERE id = $id").map { row -> row.get(0) as Int }.awaitOne()

    private suspend fun save(id: Int, balance: Int) =
        database.sql("UPDATE account SET balance = $balance WHERE id = $id").await()
}

@Validated
open class Index {

    @PreAuthorize("hasRole('ADMIN')")
    @Leased("index", atLeastFor = "10m")
    open suspend fun rebuild(@Positive parts: Int, fence: Fence? = null): String {
        delay(1)
        return fence!!.key()
    }

    @Leased("search", waitFor = "30s")
    open suspend fun search(): String = awaitCancellation()
}

@SpringBootTest(
    classes = [Application::class, Accounts::class, Index::class],
    properties = ["leasehold.uri=local:coroutines", "leasehold.strict=true"],
)
class CoroutinesTest @Autowired constructor(
    private val accounts: Accounts,
    private val index: Index,
    private val leases: LeaseClient,
    private val database: DatabaseClient,
    private val transaction: TransactionalOperator,
) {
    private val maxWait = Duration.ofSeconds(30)

    private fun isHeld(key: String) = leases.held().any { it.key() == key }

    @Test
    fun theLeaseLastsUntilTheCallersTransactionHasEnded(): Unit = runBlocking(Dispatchers.Default) {
        database.sql("CREATE TABLE account AS SELECT 1 id, 0 balance").await()
        coroutineScope {
            repeat(8) {
                launch {
                    transaction.executeAndAwait {
                        repeat(2) { accounts.deposit(1, 1) }
                        delay(10)
                        assertThat(isHeld("account/1")).isTrue()
                    }
                }
            }
        }
        assertThat(accounts.balance(1)).isEqualTo(16)
        assertThat(isHeld("account/1")).isFalse()
    }

    @Test
    fun aDeniedOrInvalidCallTakesNoKey() {
        fun rebuild(role: String, parts: Int): String {
            val user = ReactiveSecurityContextHolder.withAuthentication(TestingAuthenticationToken("ann", "", role))
            return runBlocking(user.readOnly().asCoroutineContext()) { index.rebuild(parts) }
        }
        assertThatThrownBy { rebuild("ROLE_USER", 1) }.isInstanceOf(AccessDeniedException::class.java)
        assertThatThrownBy { rebuild("ROLE_ADMIN", 0) }.isInstanceOf(ConstraintViolationException::class.java)
        assertThat(rebuild("ROLE_ADMIN", 1)).isEqualTo("index")
    }

    @Test
    fun aCancellationBetweenTheGrantAndTheResumptionLeaksNothing(): Unit = runBlocking {
        val other = leases.acquire("order")
        val caller = launch(start = CoroutineStart.UNDISPATCHED) {
            leases.withLease(LeaseSpec.of("order"), maxWait) { error("the caller was cancelled") }
        }
        other.close()
        await().until { isHeld("order") } // blocks the only thread on which the caller can resume
        caller.cancelAndJoin()
        await().until { !isHeld("order") }
    }

    @Test
    fun noTimeoutLeaksALease(): Unit = runBlocking(Dispatchers.Default) {
        val search = LeaseSpec.of("search")
        repeat(200) {
            withTimeoutOrNull(1L + it % 3) { leases.withLease(search, maxWait) { awaitCancellation() } }
            withTimeoutOrNull(1L + it % 3) { index.search() }
        }
        assertThat(leases.withLease(search, Duration.ofSeconds(10)) { it.isHeld }).isTrue()
    }
}
