package io.leasehold.s3;

import io.leasehold.Capability;
import io.leasehold.LeaseClock;
import io.leasehold.ProviderContext;
import io.leasehold.ProviderSettings;
import io.leasehold.ProviderSettings.Setting;
import io.leasehold.internal.Internal;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.StoreFeatures;
import io.leasehold.recordstore.spi.ReadCosts;
import io.leasehold.recordstore.spi.RecordStoreFactory;
import io.leasehold.recordstore.spi.RequestRunner;
import io.leasehold.spi.Deadline;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import software.amazon.awssdk.services.s3.S3Client;

/**
 * Leases in a bucket of S3, or of a server that speaks its protocol: {@code s3://bucket/folder?region=eu-west-1}. The SDK's own chain finds
 * the credentials (environment, web identity, profile, SSO, container, instance). A URI never carries them.
 *
 * @hidden
 */
@Internal
public final class S3ProviderFactory extends RecordStoreFactory {

    static final Setting<String> REGION =
            Setting.text("region", "", "The AWS region, such as eu-west-1; empty for the one of the SDK's own chain.");
    static final Setting<String> ENDPOINT =
            Setting.text("endpoint", "", "Another server than Amazon's, such as http://localhost:9000.");
    private static final Setting<Duration> REDDB_TTL = Setting.duration(
            "reddb-ttl",
            Duration.ZERO,
            "The ttl of RedDB's processes, whose leases are taken over. All clients set it.");
    private static final Setting<Duration> CONNECT_TIMEOUT = connectTimeout(Duration.ofSeconds(15));
    private static final Setting<Forgetting> FORGET_KEYS = Setting.choice(
            "forget-keys", Forgetting.ON, "Off keeps this client from deleting the records of unused keys.");

    private static final Setting<Integer> MAX_CONNECTIONS = maxConnections(64);

    /** The application's client has 50 connections by default. */
    private static final Setting<Integer> MAX_BORROWED_CONNECTIONS = maxConnections(32);

    private static final String THREAD = "leasehold-s3";

    private final Function<ProviderSettings, RequestRunner<S3Client>> runners;

    /** Whether the client deletes records. */
    enum Forgetting {
        OFF,
        ON
    }

    /** For {@link java.util.ServiceLoader}. */
    public S3ProviderFactory() {
        this(settings -> RequestRunner.overClients(THREAD, settings.get(MAX_CONNECTIONS), new S3Clients(settings)));
    }

    S3ProviderFactory(S3Client ofApplication) {
        this(settings ->
                RequestRunner.overApplicationClient(THREAD, settings.get(MAX_BORROWED_CONNECTIONS), ofApplication));
    }

    private S3ProviderFactory(Function<ProviderSettings, RequestRunner<S3Client>> runners) {
        super(
                "s3",
                StoreFeatures.builder()
                        .capabilities(
                                Capability.SURVIVES_RESTART,
                                Capability.SURVIVES_POWER_LOSS,
                                Capability.SURVIVES_FAILOVER,
                                Capability.FORGETS_KEYS)
                        .repeatAfter(S3Errors::isTransient)
                        .build());
        this.runners = runners;
    }

    @Override
    public RecordStore connect(ProviderSettings settings, ProviderContext context) throws Exception {
        if (settings.hosts().size() != 1 || settings.userInfo().isPresent()) {
            throw new IllegalArgumentException("'" + settings + "' is not of the form s3://bucket/folder");
        }
        String folder = settings.path().replaceAll("^/+|/+$", "");
        Optional<Duration> redDbTtl = Optional.of(settings.get(REDDB_TTL)).filter(ttl -> !ttl.isZero());
        UnaryOperator<StoreFeatures.Builder> readCosts = ReadCosts.of(settings);
        S3RecordStore store = new S3RecordStore(
                runners.apply(settings),
                settings.hosts().get(0),
                (folder.isEmpty() ? "leases" : folder) + "/",
                redDbTtl,
                readCosts,
                settings.get(FORGET_KEYS) == Forgetting.ON
                        ? DeletionGuard.untested(context)
                        : DeletionGuard.turnedOff(context));
        try {
            Deadline deadline = new Deadline(settings.get(CONNECT_TIMEOUT), LeaseClock.system());
            store.requireConditions(deadline);
            // whoever asks for the cleanup may require its capability, which the client checks only at opening
            if (settings.others(List.of()).containsKey(FORGET_KEYS.name())) {
                store.testDeletions(deadline);
            }
            return store;
        } catch (Exception | Error e) {
            store.close();
            throw e;
        }
    }

    @Override
    public String description() {
        return "A bucket of S3; nothing to run, waiters poll.";
    }

    @Override
    public List<Setting<?>> settings() {
        return List.of(
                REGION,
                ENDPOINT,
                CONNECT_TIMEOUT,
                MAX_CONNECTIONS,
                REDDB_TTL,
                FORGET_KEYS,
                ReadCosts.POLL_INTERVAL,
                ReadCosts.MAX_CHECKS_PER_SECOND);
    }
}
