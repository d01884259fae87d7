package io.leasehold.recipe;

import static io.leasehold.recipe.RecipeBench.SPEC;
import static io.leasehold.recipe.RecipeBench.TTL;
import static io.leasehold.recipe.RecipeBench.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Fence;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What an operator finds in the log when a paused process keeps the lock of the database. */
class BlockedSuccessorTest {

    private final RecipeBench bench = new RecipeBench();
    private final LeaseClient client = bench.client("successor");
    private final PrintStream standardError = System.err;
    private final ByteArrayOutputStream log = new ByteArrayOutputStream();
    private final CompletableFuture<Boolean> isBlocked = new CompletableFuture<>();
    private final CompletableFuture<Boolean> unblocked = new CompletableFuture<>();
    private Lease previous;

    @BeforeEach
    void holdTheKey() throws InterruptedException {
        previous = bench.client("paused").acquire(SPEC);
        System.setErr(new PrintStream(log, true, StandardCharsets.UTF_8));
    }

    @AfterEach
    void close() {
        System.setErr(standardError);
        unblocked.complete(true);
        bench.close();
        RecipeBench.requireNoThreadLeft();
    }

    private boolean block() {
        isBlocked.complete(true);
        return unblocked.join();
    }

    private Stream<String> warnings() {
        return log.toString(StandardCharsets.UTF_8).lines().filter(line -> line.contains("previous holder"));
    }

    private SingleWriter promotedWith(Runnable onPromoted) {
        SingleWriter writer = SingleWriter.open(client, SPEC, new SingleWriter.Listener() {
            @Override
            public void onPromoted(Fence fence) {
                onPromoted.run();
            }
        });
        previous.close();
        return writer;
    }

    private void requireOneWarningAfterTheTtl(String step) {
        isBlocked.join();
        bench.clock.advance(TTL.minusMillis(1));
        assertThat(warnings()).isEmpty();
        bench.clock.advance(TTL.multipliedBy(3));
        assertThat(warnings())
                .singleElement()
                .asString()
                .contains("WARN", step + " has not returned for 10 s", "The previous holder was paused.");
    }

    @Test
    void aBlockedPromotionWarns() {
        promotedWith(this::block);
        requireOneWarningAfterTheTtl("onPromoted");
    }

    @Test
    void aBlockedFirstWriteWarns() {
        SingleWriter writer = promotedWith(() -> {});
        eventually(() -> assertThat(writer.isWriter()).isTrue());
        new Thread(() -> writer.write(fence -> block())).start();
        requireOneWarningAfterTheTtl("its first write");
    }

    @Test
    void aBlockedStartOfALeaderWarns() {
        LeaderElection.start(client, SPEC, lease -> block(), lease -> {});
        previous.close();
        requireOneWarningAfterTheTtl("onStart");
    }

    @Test
    void promotionsThatKeepFailingWarn() {
        promotedWith(() -> {
            bench.clock.advance(TTL.dividedBy(2));
            throw new IllegalStateException("the database is locked");
        });
        eventually(() -> assertThat(warnings()).singleElement().asString().contains("has kept failing", "paused."));
    }

    @Test
    void anIdleWriterTwoErrorsAndALaterLongWriteDoNotWarn() {
        SingleWriter writer = promotedWith(() -> {});
        eventually(() -> assertThat(writer.isWriter()).isTrue());
        for (int i = 0; i < 2; i++) {
            bench.clock.advance(TTL.multipliedBy(2));
            assertThatThrownBy(() -> writer.write(fence -> Integer.parseInt("no order")))
                    .isInstanceOf(NumberFormatException.class);
        }
        writer.write(Fence::token);
        new Thread(() -> writer.write(fence -> block())).start();
        isBlocked.join();
        bench.clock.advance(TTL.multipliedBy(2));
        assertThat(warnings()).isEmpty();
    }
}
