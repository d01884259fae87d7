package io.leasehold.spring.boot;

import io.leasehold.Capability;
import io.leasehold.LeaseSpec;
import java.time.Duration;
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
 */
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
        @DefaultValue Map<String, KeyProperties> leases) {

    /**
     * Certificates that the application has set up with {@code spring.ssl.bundle}.
     *
     * @param bundle the name of the SSL bundle; without it, the URI says whether there is TLS
     */
    public record Ssl(@Nullable String bundle) {}

    /**
     * What differs for one key.
     *
     * @param ttl how long the key stays taken if its holder dies
     * @param minimumHold how long the key stays taken at the least
     */
    public record KeyProperties(
            @Nullable Duration ttl, @Nullable Duration minimumHold) {}

    /** Leaves out the URI and the values of the settings, which may have a password. */
    @Override
    public String toString() {
        return "LeaseholdProperties[settings=" + settings.keySet() + ", ssl=" + ssl + ", ttl=" + ttl + ", holder="
                + holder
                + ", require=" + require + ", retention=" + retention + ", fencedTransactions=" + fencedTransactions
                + ", leases=" + leases + "]";
    }

    LeaseSpec spec(String key) {
        LeaseSpec spec = LeaseSpec.of(key).ttl(ttl);
        KeyProperties own = leases.get(key);
        if (own != null && own.ttl() != null) {
            spec = spec.ttl(own.ttl());
        }
        return own != null && own.minimumHold() != null ? spec.minimumHold(own.minimumHold()) : spec;
    }
}
