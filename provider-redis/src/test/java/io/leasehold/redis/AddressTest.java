package io.leasehold.redis;

import static org.assertj.core.api.Assertions.assertThat;

import io.lettuce.core.RedisURI;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AddressTest {

    private static final Address FORMER =
            new Address(RedisURI.create("first", 6379), 5, Set.of(0, 1), 0, 0, Address.Quorum.NOT_ASKED);

    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "a failover,                               second, 6379, 6, 2,     0, true",
        "a failover on one host,                   first,  6380, 6, 2,     0, true",
        "a failover and back,                      first,  6379, 7, 0, 60000, false",
        "a sentinel that has missed a failover,    second, 6379, 4, 2, 60000, false",
        "another name of the master,               second, 6379, 5, 2, 60000, false",
        "a sentinel that was set up anew,          second, 6379, 0, 1,  5000, true",
        "sentinels that share a name and disagree, second, 6379, 4, 1,  4999, false",
        "a late answer to an earlier search,       second, 6379, 4, 1, -9000, false"
    })
    void onlyANewerEpochOrANewSetUpReplacesAMaster(
            String situation, String host, int port, long epoch, int sentinel, long millisLater, boolean replaces) {
        long askedNanos = TimeUnit.MILLISECONDS.toNanos(millisLater);
        Address named = new Address(
                RedisURI.create(host, port), epoch, Set.of(sentinel), askedNanos, 0, Address.Quorum.NOT_ASKED);
        assertThat(named.replaces(FORMER)).as(situation).isEqualTo(replaces);
    }
}
