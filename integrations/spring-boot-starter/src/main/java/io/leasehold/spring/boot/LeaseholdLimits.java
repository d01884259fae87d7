package io.leasehold.spring.boot;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Further properties that begin with {@code leasehold}. {@link LeaseholdProperties} is public, and a record cannot grow without breaking its users.
 *
 * @param atMostFor after how long the lease of a method that hangs is lost; no limit if not set
 * @param gateTimeout how long a fenced statement waits for a transaction of another holder
 * @param gatePrunePrefixes how the keys begin whose rows are deleted from the gate once the store has forgotten them, such as order/. A star stands for all keys
 * @param gatePruneInterval the longest time between two prunings of an instance
 * @param shareHeartbeatsFrom from how many leases on one request extends them all
 * @param localTurns how many turns in a row the callers of this instance may take at a busy key while other instances wait
 * @param movingTo the URI of the new store, while the leases move there
 * @param movingToSettings the provider's settings for the new store; leasehold.settings applies only to the old one
 * @param movingToSslBundle the name of the SSL bundle for the new store
 * @param movingToDatabase whether the leases move to the application's database, which needs no URI
 * @param useSpringRedis whether the leases are kept in the Redis that spring.data.redis or a service connection names
 * @param groupShortLivedKeys whether short-lived keys share the meters of their group, such as that of all orders
 * @param strict whether probable mistakes stop the application at its start, instead of being logged as warnings
 */
@ConfigurationProperties("leasehold")
record LeaseholdLimits(
        @Nullable Duration atMostFor,
        @DefaultValue("10s") Duration gateTimeout,
        @DefaultValue List<String> gatePrunePrefixes,
        @DefaultValue("1h") Duration gatePruneInterval,
        @DefaultValue("8") int shareHeartbeatsFrom,
        @DefaultValue("1") int localTurns,
        @Nullable String movingTo,
        @DefaultValue Map<String, String> movingToSettings,
        @Nullable String movingToSslBundle,
        @DefaultValue("false") boolean movingToDatabase,
        @DefaultValue("false") boolean useSpringRedis,
        @DefaultValue("true") boolean groupShortLivedKeys,
        @DefaultValue("false") boolean strict) {

    /** Leaves out the URI, which may have a password. */
    @Override
    public String toString() {
        return "LeaseholdLimits[atMostFor=" + atMostFor + ", gateTimeout=" + gateTimeout + "]";
    }
}
