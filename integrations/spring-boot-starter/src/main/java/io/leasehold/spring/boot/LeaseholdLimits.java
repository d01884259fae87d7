package io.leasehold.spring.boot;

import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Further properties that begin with {@code leasehold}. {@link LeaseholdProperties} is public, and a record cannot grow without breaking its users.
 *
 * @param atMostFor after how long the lease of a method that hangs is lost; no limit if not set
 * @param gateTimeout how long a fenced statement waits for a transaction of another holder
 * @param shareHeartbeatsFrom from how many leases on one request extends them all
 */
@ConfigurationProperties("leasehold")
record LeaseholdLimits(
        @Nullable Duration atMostFor,
        @DefaultValue("10s") Duration gateTimeout,
        @DefaultValue("8") int shareHeartbeatsFrom) {}
