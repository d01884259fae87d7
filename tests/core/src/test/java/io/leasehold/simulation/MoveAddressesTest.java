package io.leasehold.simulation;

import static io.leasehold.simulation.MoveWorld.spec;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderSettings;
import io.leasehold.UnsafeBackendException;
import io.leasehold.internal.move.StoreAddress;
import io.leasehold.move.StoreMove;
import io.leasehold.move.StoreMove.Phase;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a move does when only an address stands for its old store. An empty URI is a provider that the application has opened. */
@NullMarked
@Tag("integration")
class MoveAddressesTest {

    private static final Duration WAIT = Duration.ofSeconds(30);

    private final MoveWorld moves = new MoveWorld(1);
    private final World old = moves.first;
    private final World next = moves.second;
    private final World other = moves.third;

    @ParameterizedTest
    @CsvSource({
        "redis://ann:hunter2@shop?namespace=a, '', redis://shop (namespace a), a store without a URI",
        "'', redis://ann:hunter2@billing, a store of unknown address, redis://billing",
        "'', '', a store of unknown address, a store without a URI",
        "redis://cache?namespace=shop, redis://cache?namespace=billing, (namespace shop), (namespace billing)",
        "dynamodb:leases?region=eu-west-1, dynamodb:leases?region=us-east-1, (region eu-west-1), (region us-east-1)",
        "s3://leases?endpoint=http://a, s3://leases?endpoint=http://b, (endpoint http://a), (endpoint http://b)"
    })
    void anyOtherAddressThanThatOfTheMoveIsRefused(String ofMove, String ofClient, String one, String two) {
        name(old, ofMove);
        name(other, ofClient);
        play(() -> {
            move(old).begin();
            other.server.restart(Scenario.FOREVER, 0);
            assertThatThrownBy(() -> move(other).switchWithoutOldStore(WAIT))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContainingAll(one, two, "--force")
                    .hasMessageNotContaining("hunter2");
            assertThat(move(old).status().phase()).isEqualTo(Phase.BOTH_STORES);

            move(old).switchOver();
            assertThatThrownBy(() -> moves.process().open(other, next))
                    .isInstanceOf(LeaseUnavailableException.class)
                    .hasMessageContainingAll(one, two, "use the new store alone")
                    .hasMessageNotContaining("hunter2");
        });
    }

    @Test
    void anEmptyStoreInAnotherRegionConfirmsNothing() {
        name(old, "dynamodb:leases?region=eu-west-1");
        name(other, "dynamodb:leases?region=us-east-1");
        play(() -> {
            finishMove();
            assertThatThrownBy(() -> moves.process().open(other, next))
                    .isInstanceOf(UnsafeBackendException.class)
                    .hasMessageContaining("does not come from it");
            assertThatThrownBy(() -> move(other).switchWithoutOldStore(WAIT))
                    .hasMessageContainingAll("eu-west-1", "us-east-1");
        });
    }

    @Test
    void anOldStoreThatHasAnsweredOnceNeedsNoAddress() {
        name(old, "");
        play(() -> {
            finishMove();
            LeaseClient client = moves.process().open(old, next);
            old.server.restart(Scenario.FOREVER, 0);
            useFor300Seconds(client);
        });
    }

    @Test
    void anOldStoreWithTheSameAddressMayBeShutDownOrWiped() {
        name(old, "redis://operator:one@shop/?namespace=a");
        play(() -> {
            finishMove();
            name(old, "redis://application:two@shop?connect-timeout=1s&namespace=a");
            old.server.replaceWith(Map.of());
            old.safety.restored();
            useFor300Seconds(moves.process().open(old, next));
            old.server.restart(Scenario.FOREVER, 0);
            useFor300Seconds(moves.process().open(old, next));
            move(old).switchWithoutOldStore(WAIT);
        });
    }

    @Test
    void anOperatorWithoutAnAddressCanForceTheSwitch() {
        name(old, "");
        play(() -> {
            move(old).begin();
            old.server.restart(Scenario.FOREVER, 0);
            assertThat(move(old).forced().switchWithoutOldStore(WAIT).phase()).isEqualTo(Phase.NEW_STORE);
            useFor300Seconds(moves.process().open(next));
        });
    }

    private void name(World store, String uri) {
        moves.addresses.put(store, uri.isEmpty() ? "" : StoreAddress.of(ProviderSettings.parse(uri)));
    }

    private StoreMove move(World from) {
        return StoreMove.between(moves.process().open(from), moves.process().open(next));
    }

    private void finishMove() throws InterruptedException {
        move(old).begin();
        assertThat(move(old).switchOver().phase()).isEqualTo(Phase.NEW_STORE);
    }

    /** Meanwhile, the client asks its old store several times. */
    private void useFor300Seconds(LeaseClient client) throws InterruptedException {
        for (int i = 0; i < 3; i++) {
            client.acquire(spec("orders"), WAIT).close();
            moves.time.pass(100);
        }
    }

    private void play(MoveProcess.Task script) {
        assertThat(moves.play(script).failures).isEmpty();
    }
}
