package io.leasehold.zookeeper;

import io.leasehold.LeaseException;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.spi.Causes;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.apache.zookeeper.AddWatchMode;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.OpResult;
import org.apache.zookeeper.OpResult.ErrorResult;
import org.apache.zookeeper.OpResult.GetChildrenResult;
import org.apache.zookeeper.OpResult.GetDataResult;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.Watcher.WatcherType;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.ACL;
import org.apache.zookeeper.data.Stat;
import org.jspecify.annotations.Nullable;

/**
 * Sends each request once, with ZooKeeper's own client, and says what a failure means. An answer completes on the
 * client's event thread, exceptionally with a {@link KeeperException}.
 */
final class Requests {

    /** The server answers so instead of applying the request. After all other failures of a write, nobody knows the outcome. */
    private static final Set<Code> NOTHING_HAPPENED = EnumSet.of(
            Code.UNIMPLEMENTED,
            Code.BADARGUMENTS,
            Code.NONODE,
            Code.NOAUTH,
            Code.BADVERSION,
            Code.NOCHILDRENFOREPHEMERALS,
            Code.NODEEXISTS,
            Code.NOTEMPTY,
            Code.INVALIDACL,
            Code.SESSIONMOVED,
            Code.NOTREADONLY,
            Code.EPHEMERALONLOCALSESSION,
            Code.SESSIONCLOSEDREQUIRESASLAUTH,
            Code.QUOTAEXCEEDED,
            Code.THROTTLEDOP);

    /** The server answers so if the znode was not as the write expected it. */
    private static final Set<Code> REFUSED = EnumSet.of(Code.BADVERSION, Code.NONODE, Code.NODEEXISTS);

    private static final Set<Code> OF_CONNECTION =
            EnumSet.of(Code.CONNECTIONLOSS, Code.SESSIONEXPIRED, Code.SESSIONMOVED);

    /** The server has not applied the request, and this or another one may do so in a moment. */
    private static final Set<Code> TURNED_AWAY = EnumSet.of(Code.THROTTLEDOP, Code.SESSIONMOVED, Code.NOTREADONLY);

    private Requests() {}

    private static final class Answer<T> extends CompletableFuture<T> {
        private void give(int code, String path, @Nullable T value) {
            if (code == Code.OK.intValue()) {
                complete(value);
            } else {
                completeExceptionally(failure(code, path));
            }
        }
    }

    /** What a znode has, read together with its version: its data, or the names of its children. */
    record Read<T>(T content, Stat stat) {}

    static CompletableFuture<Read<byte[]>> data(ZooKeeper zk, String path) {
        Answer<Read<byte[]>> answer = new Answer<>();
        zk.getData(path, false, (code, p, ctx, data, stat) -> answer.give(code, p, read(data, stat)), null);
        return answer;
    }

    /** The configuration of an ensemble; empty data of a standalone server. */
    static CompletableFuture<Read<byte[]>> configuration(ZooKeeper zk) {
        Answer<Read<byte[]>> answer = new Answer<>();
        zk.getConfig(false, (code, p, ctx, data, stat) -> answer.give(code, p, read(data, stat)), null);
        return answer;
    }

    private static Read<byte[]> read(byte @Nullable [] data, Stat stat) {
        return new Read<>(data == null ? new byte[0] : data, stat);
    }

    static CompletableFuture<Read<List<String>>> children(ZooKeeper zk, String path) {
        Answer<Read<List<String>>> answer = new Answer<>();
        zk.getChildren(
                path, false, (code, p, ctx, names, stat) -> answer.give(code, p, new Read<>(names, stat)), (Object)
                        null);
        return answer;
    }

    /** The data of a znode and the names of its children. */
    record Znode(Read<byte[]> data, List<String> children) {}

    /** Reads both with one request, which needs ZooKeeper 3.6. */
    static CompletableFuture<Znode> dataAndChildren(ZooKeeper zk, String path) {
        return all(zk, List.of(Op.getData(path), Op.getChildren(path))).thenApply(results -> {
            GetDataResult data = (GetDataResult) results.get(0);
            return new Znode(read(data.getData(), data.getStat()), ((GetChildrenResult) results.get(1)).getChildren());
        });
    }

    /** A znode that the client may not read is there. */
    static CompletableFuture<Boolean> exists(ZooKeeper zk, String path) {
        Answer<Boolean> answer = new Answer<>();
        zk.exists(
                path,
                false,
                (code, p, ctx, stat) -> {
                    boolean isMissing = code == Code.NONODE.intValue();
                    answer.give(isMissing || code == Code.NOAUTH.intValue() ? Code.OK.intValue() : code, p, !isMissing);
                },
                null);
        return answer;
    }

    static CompletableFuture<List<ACL>> acl(ZooKeeper zk, String path) {
        Answer<List<ACL>> answer = new Answer<>();
        zk.getACL(path, null, (code, p, ctx, acl, stat) -> answer.give(code, p, acl), null);
        return answer;
    }

    static CompletableFuture<Stat> stat(ZooKeeper zk, String path) {
        Answer<Stat> answer = new Answer<>();
        zk.exists(path, false, (code, p, ctx, stat) -> answer.give(code, p, stat), null);
        return answer;
    }

    static CompletableFuture<Stat> create(ZooKeeper zk, String path, byte[] data, List<ACL> acl) {
        Answer<Stat> answer = new Answer<>();
        zk.create(
                path, data, acl, CreateMode.PERSISTENT, (code, p, ctx, name, stat) -> answer.give(code, p, stat), null);
        return answer;
    }

    /** Applies all operations or none. The failure names the path of the operation that was refused. */
    static CompletableFuture<List<OpResult>> all(ZooKeeper zk, List<Op> operations) {
        Answer<List<OpResult>> answer = new Answer<>();
        zk.multi(
                operations,
                (code, path, ctx, results) -> {
                    for (int i = 0; results != null && i < results.size(); i++) {
                        if (results.get(i) instanceof ErrorResult error && error.getErr() != Code.OK.intValue()) {
                            answer.give(error.getErr(), operations.get(i).getPath(), null);
                        }
                    }
                    answer.give(code, "multi", results);
                },
                null);
        return answer;
    }

    /** Brings the server that answers up to date with the leader. What is sent later on this connection is answered after it. */
    static CompletableFuture<@Nullable Void> sync(ZooKeeper zk, String path) {
        Answer<@Nullable Void> answer = new Answer<>();
        zk.sync(path, (code, p, ctx) -> answer.give(code, p, null), null);
        return answer;
    }

    static CompletableFuture<@Nullable Void> watch(ZooKeeper zk, String path, Watcher watcher) {
        Answer<@Nullable Void> answer = new Answer<>();
        zk.addWatch(path, watcher, AddWatchMode.PERSISTENT, (code, p, ctx) -> answer.give(code, p, null), null);
        return answer;
    }

    /** Ends every watch of this client on the path, here also if the server cannot be reached. */
    static CompletableFuture<@Nullable Void> unwatch(ZooKeeper zk, String path) {
        Answer<@Nullable Void> answer = new Answer<>();
        zk.removeAllWatches(path, WatcherType.Any, true, (code, p, ctx) -> answer.give(code, p, null), null);
        return answer;
    }

    /** Also for codes of a newer server, and for those that the client's own factory forgets. */
    static KeeperException failure(int code, String path) {
        try {
            return KeeperException.create(Code.get(code), path);
        } catch (IllegalArgumentException e) {
            KeeperException unknown = new KeeperException.SystemErrorException();
            unknown.initCause(new IllegalArgumentException("code " + code + " for " + path, e));
            return unknown;
        }
    }

    /** What the server would answer to a write of a znode that has another version than expected. */
    static CompletionException refusal(String path) {
        return new CompletionException(failure(Code.BADVERSION.intValue(), path));
    }

    private static boolean isOneOf(Set<Code> codes, Throwable failure) {
        return Causes.unwrapped(failure) instanceof KeeperException answer && codes.contains(answer.code());
    }

    static boolean is(Code code, Throwable failure) {
        return isOneOf(Set.of(code), failure);
    }

    /** Whether a transaction was refused because of its operation on that path. */
    static boolean isAbout(String path, Throwable failure) {
        return Causes.unwrapped(failure) instanceof KeeperException answer && path.equals(answer.getPath());
    }

    /** Whether a conditional write was answered, and refused. */
    static boolean isRefused(Throwable failure) {
        return isOneOf(REFUSED, failure);
    }

    /** Whether a write may be sent again, because the server has surely not applied it. */
    static boolean isTurnedAway(Throwable failure) {
        return isOneOf(TURNED_AWAY, failure);
    }

    /** Whether a read is worth another try: it was turned away, or the connection or the session ended before the answer came. */
    static boolean isPassing(Throwable failure) {
        return isTurnedAway(failure) || isOneOf(OF_CONNECTION, failure);
    }

    static LeaseException ofWrite(String what, Throwable failure) {
        Throwable answer = Causes.unwrapped(failure);
        return answer instanceof LeaseException || isOneOf(NOTHING_HAPPENED, answer)
                ? ofRead(what, answer)
                : new LeaseOutcomeUnknownException(what + " failed: " + reason(answer), answer);
    }

    /** For a read, or whatever else changes no record. */
    static LeaseException ofRead(String what, Throwable failure) {
        Throwable answer = Causes.unwrapped(failure);
        return answer instanceof LeaseException named
                ? named
                : new LeaseUnavailableException(what + " failed: " + reason(answer), answer);
    }

    private static String reason(Throwable answer) {
        if (is(Code.NOAUTH, answer)) {
            return "the znode's ACL does not let these credentials do that (" + answer.getMessage()
                    + "); a permission is missing, or the password or the certificate is not one that the ACL names";
        }
        if (is(Code.AUTHFAILED, answer)) {
            return "the server refused to authenticate this client (AuthFailed); check the user and the password";
        }
        if (is(Code.SESSIONCLOSEDREQUIRESASLAUTH, answer)) {
            return "the server takes only clients that authenticate; check 'sasl' and its password ("
                    + answer.getMessage() + ")";
        }
        if (is(Code.NOTREADONLY, answer)) {
            return "the server is read-only, because it has no quorum (NotReadOnly)";
        }
        if (is(Code.INVALIDACL, answer)) {
            return "acl=creator needs credentials that the server accepts (InvalidACL)";
        }
        return answer.getMessage() == null ? answer.toString() : answer.getMessage();
    }

    /** The answer, or something else if the server refuses the request for that reason. */
    static <T> CompletableFuture<T> orIf(Code refusal, T other, CompletableFuture<T> answer) {
        return answer.exceptionallyCompose(failure -> is(refusal, failure)
                ? CompletableFuture.completedFuture(other)
                : CompletableFuture.failedFuture(failure));
    }
}
