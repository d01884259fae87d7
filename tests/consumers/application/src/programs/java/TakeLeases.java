import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.ProviderOpener;
import java.lang.reflect.InvocationTargetException;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/** Its arguments are pairs: a provider, or a class beside this one that has a client of the application, and a URI. It prints one line for each. */
public final class TakeLeases {

    private static final Duration MAX_WAIT = Duration.ofSeconds(60);

    public static void main(String[] arguments) {
        for (int i = 0; i < arguments.length; i += 2) {
            String way = arguments[i];
            try {
                take(way, arguments[i + 1]);
                System.out.println(way + ": works");
            } catch (Exception | LinkageError e) {
                Throwable failure = e instanceof InvocationTargetException ? e.getCause() : e;
                System.out.println(way + ": " + failure);
                failure.printStackTrace();
            }
        }
        System.exit(0); // the application's clients are still open
    }

    private static void take(String way, String uri) throws Exception {
        if (way.equals("OwnAws")) {
            Class.forName(way).getMethod("ask", String.class).invoke(null, uri);
        } else if (way.startsWith("Own")) {
            ProviderOpener own = (ProviderOpener) Class.forName(way).getMethod("at", String.class).invoke(null, uri);
            try (LeaseClient first = LeaseClient.builder().provider(own).open();
                    LeaseClient second = LeaseClient.builder().provider(own).open()) {
                handOver(first, second);
            }
        } else if (way.equals("raft-member")) {
            try (LeaseClient member = LeaseClient.open(uri)) {
                handOver(member, member);
            }
        } else {
            try (LeaseClient first = LeaseClient.open(uri);
                    LeaseClient second = LeaseClient.open(uri)) {
                handOver(first, second);
            }
        }
    }

    /** Reads, writes and watches. */
    private static void handOver(LeaseClient first, LeaseClient second) throws Exception {
        LeaseSpec spec = LeaseSpec.of("key-" + UUID.randomUUID()).ttl(Duration.ofSeconds(30));
        CompletableFuture<Lease> next;
        Lease before = first.acquire(spec, MAX_WAIT);
        try (before) {
            next = second.acquireAsync(spec, MAX_WAIT);
            if (second.tryAcquire(spec).isPresent()) {
                throw new IllegalStateException("granted twice");
            }
        }
        try (Lease after = next.get()) {
            if (after.token().compareTo(before.token()) <= 0) {
                throw new IllegalStateException(after.token() + " after " + before.token());
            }
        }
    }
}
