package io.leasehold.etcd;

import static com.google.common.base.Throwables.getCausalChain;

import io.etcd.jetcd.common.exception.CompactedException;
import io.etcd.jetcd.common.exception.EtcdException;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.leasehold.LeaseException;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.spi.LinkageErrors;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.UnknownHostException;
import java.nio.channels.UnresolvedAddressException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLHandshakeException;

/**
 * Says what a failure of the driver means. A write surely changed nothing only if etcd said so before or while it applied it, or if the
 * request never left this process. Everything else leaves the outcome unknown (rule 1.2). The texts are those of etcd's own error
 * table (api/v3rpc/rpctypes/error.go), compared whole.
 */
final class EtcdErrors {

    private static final String COMPACTED = "etcdserver: mvcc: required revision has been compacted";
    private static final String NO_SPACE = "etcdserver: mvcc: database space exceeded";
    private static final String TOO_MANY_OPERATIONS = "etcdserver: too many operations in txn request";
    private static final String INVALID_TOKEN = "etcdserver: invalid auth token";
    private static final String AUTHENTICATION_OFF = "etcdserver: authentication is not enabled";
    private static final String NO_USER = "etcdserver: user name is empty";
    private static final String OLD_TOKEN = "etcdserver: revision of auth store is old";

    /** A member refuses a Txn with this only before it proposes it, and only if the call asks for a leader. */
    private static final String NO_LEADER = "etcdserver: no leader";

    /** gRPC's text for a call that still waited for the name server when the client left that member for another. */
    private static final String LEFT_WHILE_RESOLVING = "Channel is forcefully shutdown";

    /** Errors that pass although their code does not say so. After one about the token, the driver asks for a new token with the next request. */
    private static final Set<String> PASSING = Set.of(
            LEFT_WHILE_RESOLVING,
            "etcdserver: too many requests",
            "etcdserver: not capable",
            INVALID_TOKEN,
            OLD_TOKEN,
            "etcdserver: rpc not supported for learner");

    /** Refused before the proposal, or refused by every member alike when it was applied. */
    private static final Set<String> REFUSALS = Set.of(
            NO_LEADER,
            "etcdserver: too many requests",
            NO_SPACE,
            "etcdserver: request is too large",
            TOO_MANY_OPERATIONS,
            "etcdserver: duplicate key given in txn request",
            "etcdserver: key is not provided",
            "etcdserver: permission denied",
            INVALID_TOKEN,
            OLD_TOKEN,
            "etcdserver: authentication failed, invalid user ID or password",
            AUTHENTICATION_OFF,
            NO_USER,
            "etcdserver: user name not found",
            "etcdserver: corrupt cluster",
            "etcdserver: rpc not supported for learner");

    /** No call with these codes was executed, whoever answered. */
    private static final Set<Status.Code> NOT_EXECUTED =
            Set.of(Status.Code.UNAUTHENTICATED, Status.Code.PERMISSION_DENIED, Status.Code.UNIMPLEMENTED);

    private EtcdErrors() {}

    /** What a write ends in that failed this way. */
    static LeaseException ofWrite(String what, Throwable failure) {
        LeaseException meaning = ofRead(what, failure);
        boolean isOurs = getCausalChain(failure).contains(meaning);
        return isOurs || changedNothing(failure)
                ? meaning
                : new LeaseOutcomeUnknownException(String.valueOf(meaning.getMessage()), failure);
    }

    /** Whether a write that failed this way was surely not applied, and never will be. */
    static boolean changedNothing(Throwable failure) {
        return isNeverSent(failure)
                || hasStatus(failure, status -> NOT_EXECUTED.contains(status.getCode()))
                || hasStatus(failure, status -> REFUSALS.contains(text(status)));
    }

    /** What a read ends in that failed this way; an error of this module stays as it is. */
    static LeaseException ofRead(String what, Throwable failure) {
        return getCausalChain(failure).stream()
                .filter(LeaseException.class::isInstance)
                .map(LeaseException.class::cast)
                .findFirst()
                .orElseGet(() ->
                        new LeaseUnavailableException(what + " failed: " + describe(failure) + hint(failure), failure));
    }

    private static String hint(Throwable failure) {
        return hasStatus(failure, status -> text(status).equals(NO_SPACE))
                ? "; etcd has reached its quota, and 'leasehold doctor' names the fix"
                : "";
    }

    /** The status and what is behind it. The driver's texts hold no credentials and no values. */
    static String describe(Throwable failure) {
        List<Throwable> causes = getCausalChain(failure);
        Throwable telling = causes.stream()
                .filter(cause -> status(cause).isPresent())
                .findFirst()
                .orElse(failure);
        Throwable root = causes.get(causes.size() - 1);
        return root.equals(telling) ? text(telling) : text(telling) + " (" + text(root) + ")";
    }

    private static String text(Throwable cause) {
        return String.valueOf(cause.getMessage() == null ? cause : cause.getMessage());
    }

    /** The connection could not be made: the channel fails calls that it holds, and has sent none of them. */
    private static boolean isNeverSent(Throwable failure) {
        return hasStatus(failure, status -> status.getCode() == Status.Code.UNAVAILABLE)
                && getCausalChain(failure).stream()
                        .anyMatch(cause -> cause instanceof ConnectException
                                || cause instanceof NoRouteToHostException
                                || cause instanceof UnknownHostException
                                || cause instanceof UnresolvedAddressException
                                || (cause instanceof SSLException
                                        && String.valueOf(cause.getMessage()).contains("handshake")));
    }

    /** Whether the same request may succeed a little later, or on another member. */
    static boolean mayPass(Throwable failure) {
        if (LinkageErrors.isCauseOf(failure)) {
            return false;
        }
        return getCausalChain(failure).stream().anyMatch(TimeoutException.class::isInstance)
                || hasStatus(
                        failure,
                        status -> status.getCode() == Status.Code.DEADLINE_EXCEEDED
                                || status.getCode() == Status.Code.UNAVAILABLE
                                || PASSING.contains(text(status)));
    }

    /** The name of the member is unknown, or one side does not accept the other's certificate. */
    static boolean isBadSetup(Throwable failure) {
        return getCausalChain(failure).stream()
                .anyMatch(cause -> cause instanceof SSLHandshakeException
                        || cause instanceof UnknownHostException
                        || cause instanceof UnresolvedAddressException);
    }

    /** The same request may succeed with a new token. */
    static boolean isAboutToken(Throwable failure) {
        return hasStatus(
                failure,
                status -> text(status).equals(INVALID_TOKEN) || text(status).equals(OLD_TOKEN));
    }

    static boolean isAuthenticationOff(Throwable failure) {
        return hasStatus(failure, status -> text(status).equals(AUTHENTICATION_OFF));
    }

    /** What a failure means for a client that has a password, but has shown no token. A refusal says that authentication is on now. */
    static Throwable withoutToken(Throwable failure) {
        return isForbidden(failure) || hasStatus(failure, status -> text(status).equals(NO_USER))
                ? Status.UNAUTHENTICATED.withDescription(INVALID_TOKEN).asRuntimeException()
                : failure;
    }

    /** The user may not do this. */
    static boolean isForbidden(Throwable failure) {
        return hasStatus(failure, status -> status.getCode() == Status.Code.PERMISSION_DENIED);
    }

    static boolean isTooManyOperations(Throwable failure) {
        return hasStatus(failure, status -> text(status).equals(TOO_MANY_OPERATIONS));
    }

    /** The revision asked for is not kept any more. */
    static boolean isCompacted(Throwable failure) {
        return getCausalChain(failure).stream().anyMatch(CompactedException.class::isInstance)
                || hasStatus(failure, status -> text(status).equals(COMPACTED));
    }

    private static boolean hasStatus(Throwable failure, Predicate<Status> condition) {
        return getCausalChain(failure).stream()
                .flatMap(cause -> status(cause).stream())
                .anyMatch(condition);
    }

    private static String text(Status status) {
        return status.getDescription() == null ? "" : status.getDescription();
    }

    private static Optional<Status> status(Throwable cause) {
        if (cause instanceof EtcdException e) {
            return Optional.of(
                    Status.Code.valueOf(e.getErrorCode().name()).toStatus().withDescription(e.getMessage()));
        }
        return cause instanceof StatusRuntimeException || cause instanceof StatusException
                ? Optional.of(Status.fromThrowable(cause))
                : Optional.empty();
    }
}
