package io.leasehold.raft.member.internal.consensus;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.LeaseAdmin;
import io.leasehold.raft.protocol.Command;
import io.leasehold.raft.protocol.Command.KindCase;
import io.leasehold.raft.protocol.Create;
import io.leasehold.raft.protocol.Entry;
import io.leasehold.raft.protocol.Put;
import java.util.List;
import org.junit.jupiter.api.Test;

class FirstGrantsTest {

    private static final Command RAISE = Command.newBuilder()
            .setPut(Put.newBuilder().setKey(LeaseAdmin.CLEANUP))
            .build();

    private long cleanup = 7;
    private final FirstGrants grants = new FirstGrants(key -> key.equals(LeaseAdmin.CLEANUP) ? cleanup : 0);

    private static Command create(long cleanup) {
        return Command.newBuilder()
                .setCreate(Create.newBuilder()
                        .setPut(Put.newBuilder().setKey("order/1"))
                        .setCleanupVersion(cleanup))
                .build();
    }

    private Entry decide(Command... commands) {
        return grants.decide(
                Entry.newBuilder().addAllCommands(List.of(commands)).build());
    }

    @Test
    void theLogGetsOnlyCommandsThatEveryReleaseKnows() {
        Entry entry = decide(create(7), create(6));
        assertThat(entry.getCommands(0).getPut().getKey()).isEqualTo("order/1");
        assertThat(entry.getCommands(1).getRead().getKeysList()).containsExactly("order/1", LeaseAdmin.CLEANUP);
    }

    @Test
    void r3_7_noKeyIsCreatedBehindAWriteOfTheCleanupThatIsNotAppliedYet() {
        Entry raising = decide(create(7), RAISE, create(7));
        assertThat(raising.getCommandsList())
                .extracting(Command::getKindCase)
                .containsExactly(KindCase.PUT, KindCase.PUT, KindCase.READ);
        assertThat(decide(create(7)).getCommands(0).hasRead()).isTrue();
        cleanup = 9;
        grants.ended(raising);
        assertThat(decide(create(7), create(9)).getCommandsList())
                .extracting(Command::getKindCase)
                .containsExactly(KindCase.READ, KindCase.PUT);
    }
}
