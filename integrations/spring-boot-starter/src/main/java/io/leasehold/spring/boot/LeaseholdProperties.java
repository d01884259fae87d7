package io.leasehold.spring.boot;

import io.leasehold.Capability;
import io.leasehold.LeaseSpec;
import io.leasehold.internal.Internal;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The properties that begin with {@code leasehold}.
 *
 * @param uri where the leases are kept, such as redis://localhost:6379; the application's database if not set
 * @param settings the settings of the provider, in place of those in the URI
 * @param ssl how to connect with TLS
 * @param ttl how long a key stays taken if its holder dies
 * @param holder the name of this instance, for people; random if not set
 * @param require promises of the back end without which the application must not start to lease
 * @param retention how long the record of a key stays that nobody uses
 * @param fencedTransactions whether writes under a lease pass a gate in their database
 * @param leases what differs for single keys, such as leasehold.leases.nightly-report.ttl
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
 * @hidden
 */
@Internal
@ConfigurationProperties("leasehold")
public record LeaseholdProperties(
        @Nullable String uri,
        @DefaultValue Map<String, String> settings,
        @DefaultValue Ssl ssl,
        @DefaultValue("15s") Duration ttl,
        @Nullable String holder,
        @DefaultValue Set<Capability> require,
        @DefaultValue("30d") Duration retention,
        @DefaultValue("false") boolean fencedTransactions,
        @DefaultValue Map<String, KeyProperties> leases,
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

    /**
     * Certificates that the application has set up with {@code spring.ssl.bundle}.
     *
     * @param bundle the name of the SSL bundle; without it, the URI says whether there is TLS
     * @hidden
     */
    public record Ssl(@Nullable String bundle) {}

    /**
     * What differs for one key.
     *
     * @param ttl how long the key stays taken if its holder dies
     * @param minimumHold how long the key stays taken at the least
     * @hidden
     */
    public record KeyProperties(
            @Nullable Duration ttl, @Nullable Duration minimumHold) {}

    /** Leaves out the URIs and the values of the settings, which may have a password. */
    @Override
    public String toString() {
        return "LeaseholdProperties[settings=" + settings.keySet() + ", ssl=" + ssl + ", ttl=" + ttl + ", holder="
                + holder
                + ", require=" + require + ", retention=" + retention + ", fencedTransactions=" + fencedTransactions
                + ", leases=" + leases + ", atMostFor=" + atMostFor + ", gateTimeout=" + gateTimeout + "]";
    }

    /** A rare cron job gets a longer ttl, unless one is set. */
    LeaseSpec spec(String key, boolean isTtlSet) {
        LeaseSpec spec = isTtlSet ? LeaseSpec.of(key).ttl(ttl) : LeaseSpec.of(key);
        KeyProperties own = leases.get(key);
        if (own != null && own.ttl() != null) {
            spec = spec.ttl(own.ttl());
        }
        return own != null && own.minimumHold() != null ? spec.minimumHold(own.minimumHold()) : spec;
    }
}
