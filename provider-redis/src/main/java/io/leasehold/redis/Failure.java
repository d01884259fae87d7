package io.leasehold.redis;

import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.LeaseException;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.spi.Deadline;
import io.lettuce.core.RedisConnectionException;
import io.lettuce.core.RedisException;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.regex.Pattern;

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
            Set.of("OOM", "NOREPLICAS", "MISCONF", "NOAUTH", "WRONGPASS", "NOPERM", "CROSSSLOT", "BUSY", "NOSCRIPT");

    /** The driver's words for a command that it did not send. */
    private static final Pattern NOT_SENT = Pattern.compile(
            "Currently not connected\\..*|Connection is closed|(Request queue|Command buffer|Internal stack) size exceeded.*");

    private static final String A_STRING = "a string. If it is a hash of an earlier build of Leasehold, migrate:"
            + " save that build's 'leasehold list --json' to FILE, and run 'leasehold import FILE --term N' on a new"
            + " namespace (docs/compatibility.md)";

    private final Throwable reason;

    Failure(Throwable error) {
        super(error);
        Throwable cause = error.getCause();
        boolean isWrapped = error instanceof ExecutionException || error instanceof CompletionException;
        this.reason = isWrapped && cause != null ? cause : error;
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

    Throwable reason() {
        return reason;
    }

    /** What the caller of the store is told. */
    LeaseException about(String key) {
        if (reason instanceof LeaseException known) { // such as a damaged record
            return known;
        }
        if (word().equals("WRONGTYPE")) {
            return new InvalidLeaseRecordException(key, "record", "a value of another type", A_STRING);
        }
        String message = "Redis about '" + key + "': " + story();
        return isWorthAnotherTry() || REFUSED.contains(word())
                ? new LeaseUnavailableException(message, reason)
                : new LeaseOutcomeUnknownException(message, reason);
    }

    String story() {
        return reason.getMessage() == null ? reason.getClass().getSimpleName() : reason.getMessage();
    }

    /** Whether surely nothing changed, and the same request may succeed in a moment, at this server or another one. */
    boolean isWorthAnotherTry() {
        return reason instanceof RedisConnectionException
                || ELSEWHERE.contains(word())
                || (reason instanceof RedisException
                        && NOT_SENT.matcher(story()).matches());
    }

    /** Whether the server is no master any more: the next one is found by connecting again. */
    boolean isFromReplica() {
        return word().equals("READONLY");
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
