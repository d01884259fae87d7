package io.leasehold.raft.member.internal.consensus;

import io.leasehold.LeaseAdmin;
import io.leasehold.raft.protocol.Command;
import io.leasehold.raft.protocol.Create;
import io.leasehold.raft.protocol.Entry;
import io.leasehold.raft.protocol.Read;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.ToLongFunction;

/**
 * Lets the leader decide each {@link Create} before it enters the log. The log gets a plain write or a read, which all members apply alike.
 *
 * <p>The leader's table shows what the write will meet if no earlier entry that is under way changes the record of the cleanup. That holds only within
 * one Raft term, and once the leader is ready. So the caller must not append the entry in another term than the one in which it was decided.
 */
final class FirstGrants {

    private final ToLongFunction<String> versions;
    private final AtomicInteger writesUnderWay = new AtomicInteger();

    /** The function returns the version of a key, as of the entries that were applied. */
    FirstGrants(ToLongFunction<String> versions) {
        this.versions = versions;
    }

    /** Called by one thread at a time, in the order of the log. {@link #ended} must follow for each result. */
    Entry decide(Entry asked) {
        Entry.Builder decided = Entry.newBuilder();
        for (Command command : asked.getCommandsList()) {
            Command logged = command.hasCreate() ? decide(command.getCreate()) : command;
            if (writesCleanup(logged)) {
                writesUnderWay.incrementAndGet();
            }
            decided.addCommands(logged);
        }
        return decided.build();
    }

    private Command decide(Create create) {
        // in this order: a write that is no longer under way is in the table
        if (writesUnderWay.get() == 0 && versions.applyAsLong(LeaseAdmin.CLEANUP) == create.getCleanupVersion()) {
            return Command.newBuilder().setPut(create.getPut()).build();
        }
        return Command.newBuilder()
                .setRead(Read.newBuilder().addKeys(create.getPut().getKey()).addKeys(LeaseAdmin.CLEANUP))
                .build();
    }

    /** The entry was applied, or it will never be applied in this term of this leader. */
    void ended(Entry decided) {
        decided.getCommandsList().stream()
                .filter(FirstGrants::writesCleanup)
                .forEach(write -> writesUnderWay.decrementAndGet());
    }

    private static boolean writesCleanup(Command command) {
        return command.getPut().getKey().equals(LeaseAdmin.CLEANUP)
                || command.getDelete().getKey().equals(LeaseAdmin.CLEANUP);
    }
}
