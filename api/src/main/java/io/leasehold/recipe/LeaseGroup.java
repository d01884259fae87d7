package io.leasehold.recipe;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseException;
import io.leasehold.LeaseId;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.Watch;
import io.leasehold.recipe.RecipeKey.Kind;
import io.leasehold.recipe.internal.RepeatingTask;
import io.leasehold.recipe.internal.Waits;
import io.leasehold.recipe.internal.membership.Seats;
import io.leasehold.recipe.internal.slots.DerivedKeys;
import io.leasehold.spi.Deadline;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells who is alive. Each member holds an ordinary lease, and publishes attributes with it. The group needs no size and no set-up.
 *
 * <pre>{@code
 * LeaseGroup readers = LeaseGroup.of(leases, LeaseSpec.of("orders-readers"));
 * try (Lease pin = readers.join(Map.of("snapshot", "17"))) {
 *     requireOffered(17); // the cleaner may have withdrawn it before the join
 *     List<String> rows = query();
 *     pin.requireHeld(Duration.ZERO); // otherwise the cleaner may have deleted it meanwhile
 *     show(rows);
 * }
 * }</pre>
 *
 * <p>{@link #members} finds everybody whose {@link #join} had returned before it began, and whose lease is still held when it ends. So a reader can pin a
 * snapshot: it joins, and then checks that the snapshot is still offered. The cleaner withdraws the snapshot, and then deletes it if no member names it.
 *
 * <p>Thread-safe. Keep one object for each group: it remembers which seats were free.
 */
public final class LeaseGroup {

    /** The most members at one time. */
    public static final int MAX_MEMBERS = Seats.MOST;

    private static final Logger LOG = LoggerFactory.getLogger(LeaseGroup.class);
    private static final int POLLS_PER_TTL = 5;

    private final LeaseClient client;
    private final DerivedKeys keys;
    private final Seats seats;

    private LeaseGroup(LeaseClient client, LeaseSpec spec) {
        this.client = client;
        this.keys = new DerivedKeys(spec, Kind.GROUP);
        this.seats = new Seats(client, keys);
    }

    /**
     * Names a group. Sends nothing.
     *
     * @param spec its key is the name. All else holds for each member's lease, except the term
     * @throws IllegalArgumentException if the name has more than {@value RecipeKey#MAX_NAME_BYTES} bytes
     */
    public static LeaseGroup of(LeaseClient client, LeaseSpec spec) {
        return new LeaseGroup(client, spec);
    }

    /** {@link #join(Map)} with the attributes of the spec alone. */
    public Lease join() throws InterruptedException {
        return join(Map.of());
    }

    /**
     * Becomes a member until the lease ends. Blocks for its requests, but waits for nobody. To change the attributes, join again and then release the
     * former lease.
     *
     * @param attributes published beside those of the spec
     * @throws LeaseUnavailableException if the back end does not answer, or the group has {@value #MAX_MEMBERS} members
     */
    public Lease join(Map<String, String> attributes) throws InterruptedException {
        return Waits.retrying(
                client,
                keys.spec(),
                Deadline.ofWait(Duration.ZERO, client.clock()),
                () -> keys.begin(seats.take(attributes)));
    }

    /**
     * Reads who is a member. Blocks while it reads the seats in a few batches. Their number grows and shrinks with the group. After a burst, the first call on this object
     * may take a second longer to close unused seats.
     *
     * <p>A member that has died stays in the answer until its ttl has provably passed. If the store does not report how
     * old a record is, that is one ttl after this client has first seen its last heartbeat.
     *
     * @return the record of each member's lease, with its holder and its attributes
     * @throws LeaseException if a request fails; there is no partial answer
     * @throws LeaseUnavailableException also for one ttl after a failover or a restart of Redis or a SQL database, because the server may not know all
     *     members until then
     */
    public List<LeaseRecord> members() throws InterruptedException {
        return List.copyOf(seats.alive(seats.taken(Waits.unlimited(client))));
    }

    /**
     * Follows the members by calling {@link #members} five times in a ttl. While that fails, the listener's last answer stands. Does not block.
     *
     * @param listener gets the members at first, and whenever somebody has joined or left. It runs on a thread of the client, one call at a time
     * @return ends it; otherwise it ends with the client
     */
    public Watch watch(Consumer<List<LeaseRecord>> listener) {
        Poll poll = new Poll(listener);
        new RepeatingTask(client, poll::poll, () -> {}).start(Duration.ZERO);
        return poll;
    }

    private final class Poll implements Watch {
        private final Consumer<List<LeaseRecord>> listener;
        private volatile Optional<List<Optional<LeaseId>>> told = Optional.empty();
        private volatile boolean isClosed;

        Poll(Consumer<List<LeaseRecord>> listener) {
            this.listener = listener;
        }

        Optional<Duration> poll() {
            if (isClosed) {
                return Optional.empty();
            }
            try {
                tell(members());
            } catch (LeaseException | IllegalStateException e) {
                LOG.debug("the members of '{}' cannot be read now", keys.spec().key(), e);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
            return Optional.of(keys.spec().ttl().dividedBy(POLLS_PER_TTL));
        }

        private void tell(List<LeaseRecord> members) {
            Optional<List<Optional<LeaseId>>> now =
                    Optional.of(members.stream().map(LeaseRecord::leaseId).toList());
            if (isClosed || now.equals(told)) {
                return;
            }
            told = now;
            try {
                listener.accept(members);
            } catch (RuntimeException | Error e) {
                LOG.error("a listener of the group '{}' failed", keys.spec().key(), e);
            }
        }

        @Override
        public void close() {
            isClosed = true;
        }
    }
}
