package io.leasehold.redis;

import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.LeaseException;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.spi.Causes;
import io.leasehold.spi.Deadline;
import io.leasehold.spi.LinkageErrors;
import io.lettuce.core.RedisCommandExecutionException;
import io.lettuce.core.RedisConnectionException;
import io.lettuce.core.RedisException;
import io.netty.channel.ConnectTimeoutException;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What came in place of an answer, and what it means for the outcome (rule 1.2). Refusals that a server answers before it runs a command, or at
 * the first write of a script, changed nothing: <i>unavailable</i>. So did commands that the driver never sent. Everything else, a lost
 * connection and a missing answer above all, is <i>unknown</i>.
 */
final class Failure extends Exception {

    private static final long serialVersionUID = 1L;

    /** Another server has the key now, or will have it in a moment. */
    private static final Set<String> ELSEWHERE =
            Set.of("READONLY", "MOVED", "ASK", "TRYAGAIN", "MASTERDOWN", "CLUSTERDOWN", "LOADING");

    /** The first word of the other refusals. */
    private static final Set<String> REFUSED =
            Set.of("OOM", "NOREPLICAS", "MISCONF", "NOAUTH", "WRONGPASS", "NOPERM", "CROSSSLOT", "NOSCRIPT");

    /** The server runs, and takes no commands or connections for now. */
    private static final Pattern BUSY = Pattern.compile("(?s)(LOADING|BUSY|ERR max number of clients) .*");

    private static final String CLOSED_BEFORE_HANDSHAKE = "RedisHandshakeHandler not registered";

    private static final Pattern WRONG_LOGIN = Pattern.compile("(?s)(WRONGPASS|NOAUTH|NOPERM) .*");

    /** The script lacks a right. It has changed nothing, because only its first write can fail. */
    private static final Pattern MISSING_RIGHT =
            Pattern.compile("(?s)ERR .*(ACL failure in script|The user executing the script can't).*");

    /** A proxy does not pass scripts on, or the server has renamed their commands. */
    private static final Pattern NO_SCRIPTS = Pattern.compile("(?is)(ERR )?(unknown|unsupported) command\\W+eval.*");

    private static final Pattern SHARDS = Pattern.compile("(?is)(ERR )?(CROSSSLOT|.*(same slot|non local key)).*");

    /** The driver's words for a command that it did not send. */
    private static final Pattern NOT_SENT = Pattern.compile(
            "Currently not connected\\..*|Connection is closed|(Request queue|Command buffer|Internal stack) size exceeded.*");

    private static final String A_STRING = "a string. If it is a hash that Leasehold wrote, migrate:"
            + " save that writer's 'leasehold list --json' to FILE, and run 'leasehold import FILE --term N' on a new"
            + " namespace (docs/operate/upgrade.md)";

    /** Causes may form a circle. */
    private static final int MAX_DEPTH = 10;

    private final Throwable reason;

    Failure(Throwable error) {
        super(error);
        this.reason = Causes.unwrapped(error);
    }

    /** Blocks until the driver answers, or throws why it did not. */
    static <T> T await(Deadline deadline, Future<T> answer) throws InterruptedException, Failure {
        try {
            return deadline.await(answer);
        } catch (RuntimeException e) {
            throw new Failure(e);
        }
    }

    /** The driver has no connection, so the command is not sent. */
    static Failure notSent(Throwable reason) {
        return new Failure(new RedisConnectionException("no connection: " + new Failure(reason).story(), reason));
    }

    /** Whether the server itself has answered with that error, which it would do again. */
    static boolean isAnswer(@Nullable Throwable reason) {
        return reason instanceof RedisCommandExecutionException;
    }

    Throwable reason() {
        return reason;
    }

    /** What the caller of the store is told. */
    LeaseException about(String key) {
        if (reason instanceof LeaseException known) { // such as a damaged record
            return known;
        }
        if (isAboutType()) {
            return new InvalidLeaseRecordException(key, "record", "a value of another type", A_STRING);
        }
        if (hasMessage(NO_SCRIPTS)) { // without the answer, which repeats the script
            return new LeaseUnavailableException(
                    "this Redis or its proxy runs no scripts; leases need EVAL and EVALSHA", reason);
        }
        String message = "Redis about '" + key + "': " + story();
        boolean isRefused =
                REFUSED.contains(word()) || hasMessage(MISSING_RIGHT) || reason instanceof RedisConnectionException;
        return isWorthAnotherTry() || isRefused
                ? new LeaseUnavailableException(message, reason)
                : new LeaseOutcomeUnknownException(message, reason);
    }

    /** The driver's message, and the cause that it leaves out, such as a wrong password. */
    String story() {
        String first = text(reason);
        String last = text(causes().reduce(reason, (one, next) -> next));
        return first.contains(last) ? first : first + ": " + last;
    }

    private static String text(Throwable error) {
        return error.getMessage() == null ? error.getClass().getSimpleName() : error.getMessage();
    }

    /** Of several nodes or sentinels, the driver suppresses the errors. */
    private Stream<Throwable> causes() {
        return Stream.iterate(
                        reason,
                        Objects::nonNull,
                        error -> error.getCause() == null && error.getSuppressed().length > 0
                                ? error.getSuppressed()[0]
                                : error.getCause())
                .limit(MAX_DEPTH);
    }

    private boolean hasMessage(Pattern pattern) {
        return causes().anyMatch(error ->
                error instanceof RedisException && pattern.matcher(text(error)).matches());
    }

    /** Whether the server has said that it is not ready. One that has too many clients may close the connection before the driver can read that. */
    boolean isOfBusyServer() {
        if (LinkageErrors.isCauseOf(reason)) {
            return false;
        }
        return hasMessage(BUSY) || causes().anyMatch(error -> CLOSED_BEFORE_HANDSHAKE.equals(error.getMessage()));
    }

    /** Whether a TCP handshake has timed out, with any of the nodes or sentinels that were asked. */
    boolean isOfSilentAddress() {
        return hasAny(reason, ConnectTimeoutException.class::isInstance, MAX_DEPTH);
    }

    /** Whether any of them has refused the login. */
    boolean hasRefusedLogin() {
        return hasAny(
                reason,
                error -> isAnswer(error) && WRONG_LOGIN.matcher(text(error)).matches(),
                MAX_DEPTH);
    }

    private static boolean hasAny(Throwable error, Predicate<Throwable> wanted, int depth) {
        Stream<Throwable> nested = Stream.concat(Stream.ofNullable(error.getCause()), Stream.of(error.getSuppressed()));
        return wanted.test(error) || (depth > 1 && nested.anyMatch(each -> hasAny(each, wanted, depth - 1)));
    }

    /** Whether surely nothing changed, and the same request may succeed in a moment, at this server or another one. */
    boolean isWorthAnotherTry() {
        if (LinkageErrors.isCauseOf(reason)) {
            return false;
        }
        return (reason instanceof RedisConnectionException && !hasMessage(WRONG_LOGIN))
                || isOfBusyServer()
                || ELSEWHERE.contains(word())
                || (reason instanceof RedisException
                        && NOT_SENT.matcher(text(reason)).matches());
    }

    /** Whether the server is no master any more: the next one is found by connecting again. */
    boolean isFromReplica() {
        return word().equals("READONLY");
    }

    /** Whether a script was refused because its keys are not on one shard. */
    boolean isAboutShards() {
        return hasMessage(SHARDS);
    }

    /** Whether a key has a value that is no string. */
    boolean isAboutType() {
        return word().equals("WRONGTYPE");
    }

    /** Whether the server's ACL has refused a command or a key, also within a script. */
    boolean lacksPermission() {
        return word().equals("NOPERM") || hasMessage(MISSING_RIGHT);
    }

    /** Whether the other side took the connection, and closed it in place of an answer. */
    boolean isHangUp() {
        return causes().map(Failure::text)
                .anyMatch(text -> text.equals("Connection closed prematurely") || text.contains("Connection reset"));
    }

    boolean isUnknownScript() {
        return word().equals("NOSCRIPT");
    }

    /** Whether the user has no right to ask, or the service does not know the command. */
    boolean isRefusedToUser() {
        return word().equals("NOPERM") || word().equals("ERR");
    }

    private String word() {
        return reason instanceof RedisException ? story().split(" ", 2)[0] : "";
    }
}
