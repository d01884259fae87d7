package io.leasehold.redis;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseUnavailableException;
import io.lettuce.core.RedisCommandExecutionException;
import io.lettuce.core.RedisCommandTimeoutException;
import io.lettuce.core.RedisConnectionException;
import io.lettuce.core.RedisException;
import io.netty.channel.ConnectTimeoutException;
import java.io.IOException;
import java.net.ConnectException;
import java.util.concurrent.CancellationException;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class FailureTest {

    private static final String KEY = "orders";

    @Test
    void aSilentAddressIsFoundAmongThoseThatRefuse() {
        RedisConnectionException ofAll = new RedisConnectionException("no node", new ConnectException("refused"));
        assertThat(new Failure(ofAll).isOfSilentAddress()).isFalse();

        ofAll.addSuppressed(new RedisConnectionException("second node", new ConnectException("refused")));
        ofAll.addSuppressed(new RedisConnectionException("third node", new ConnectTimeoutException("timed out")));
        assertThat(Failure.notSent(ofAll).isOfSilentAddress()).isTrue();
    }

    @Test
    void aConnectionThatFailsWithALinkageErrorIsNotTriedAgain() {
        Failure failure = Failure.notSent(new NoClassDefFoundError("io/netty/channel/IoHandler"));

        assertThat(failure.isWorthAnotherTry()).isFalse();
        assertThat(Failure.notSent(new IOException("refused")).isWorthAnotherTry())
                .isTrue();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "LOADING Redis is loading the dataset in memory",
                "READONLY You can't write against a read only replica. script: 1f, on @user_script:1.",
                "OOM command not allowed when used memory > 'maxmemory'.",
                "NOREPLICAS Not enough good replicas to write.",
                "MISCONF Redis is configured to save RDB snapshots, but it's currently unable to persist to disk.",
                "NOAUTH Authentication required.",
                "WRONGPASS invalid username-password pair or user is disabled.",
                "NOPERM this user has no permissions to run the 'evalsha' command",
                "MASTERDOWN Link with MASTER is down and replica-serve-stale-data is set to 'no'.",
                "CLUSTERDOWN Hash slot not served",
                "TRYAGAIN Multiple keys request during rehashing of slot",
                "MOVED 3999 127.0.0.1:6381",
                "ASK 3999 127.0.0.1:6381",
                "BUSY Redis is busy running a script.",
                "NOSCRIPT No matching script. Please use EVAL."
            })
    void r1_2_aRefusalOfTheServerChangedNothing(String answer) {
        assertThat(new Failure(new RedisCommandExecutionException(answer)).about(KEY))
                .isInstanceOf(LeaseUnavailableException.class)
                .hasMessageContaining("orders");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "Currently not connected. Commands are rejected.",
                "Connection is closed",
                "Request queue size exceeded: 10. Commands are not accepted until the queue size drops."
            })
    void r1_2_whatTheDriverDidNotSendChangedNothing(String story) {
        assertThat(new Failure(new RedisException(story)).about(KEY)).isInstanceOf(LeaseUnavailableException.class);
    }

    @Test
    void r1_2_aConnectionThatIsNotMadeChangedNothing() {
        assertThat(new Failure(new RedisConnectionException("Unable to connect")).about(KEY))
                .isInstanceOf(LeaseUnavailableException.class);
    }

    static Stream<Throwable> lostAnswers() {
        return Stream.of(
                new RedisCommandTimeoutException("Command timed out after 1 second(s)"),
                new TimeoutException("no answer within PT1S"),
                new RedisException(new IOException("Connection reset by peer")),
                new RedisException("Connection disconnected"),
                new RedisException("Connection closed"),
                new IOException("Broken pipe"),
                new CancellationException("cancelled"),
                new RedisCommandExecutionException("ERR something new"),
                new RedisCommandExecutionException("UNKILLABLE Sorry the script already executed write commands"),
                new IllegalStateException("not foreseen"));
    }

    @ParameterizedTest
    @MethodSource("lostAnswers")
    void r1_2_whatIsNotRecognisedMayHaveHappened(Throwable error) {
        assertThat(new Failure(error).about(KEY)).isInstanceOf(LeaseOutcomeUnknownException.class);
    }

    @Test
    void r13_4_aKeyOfAnotherTypeIsNoRecord() {
        assertThat(new Failure(new RedisCommandExecutionException(
                                "WRONGTYPE Operation against a key holding the wrong kind of value"))
                        .about(KEY))
                .isInstanceOf(InvalidLeaseRecordException.class)
                .hasMessageContaining("a string");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"READONLY You", "MOVED 1 h:1", "MASTERDOWN Link", "CLUSTERDOWN The", "ASK 1 h:1", "LOADING Redis"
            })
    void aServerThatDoesNotHaveTheKeyIsAskedAgainInAMoment(String answer) {
        assertThat(new Failure(new RedisCommandExecutionException(answer)).isWorthAnotherTry())
                .isTrue();
        assertThat(new Failure(new RedisCommandExecutionException("OOM command")).isWorthAnotherTry())
                .isFalse();
    }

    @Test
    void aConnectionThatIsClosedBeforeItsHandshakeIsOfABusyServer() {
        Throwable closed = new IllegalStateException("RedisHandshakeHandler not registered");
        assertThat(Failure.notSent(new RedisConnectionException("Unable to connect", closed))
                        .isOfBusyServer())
                .isTrue();
    }
}
