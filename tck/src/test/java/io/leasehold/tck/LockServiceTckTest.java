package io.leasehold.tck;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.leasehold.tck.MemoryLocks.Flaw;
import io.leasehold.tck.MemoryLocksBehindProxy.Mistake;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the TCK says of providers over a server's own locks. */
@Tag("integration")
class LockServiceTckTest {

    @Test
    void theFiveDutiesAreEnoughAndTheRestIsNotOffered() throws IOException {
        MemoryLocksTck.fixtures = () -> new MemoryLocks.Fixture(Flaw.NONE, Duration.ZERO);

        assertThat(Trial.of(MemoryLocksTck.class, SpecTest.tests().stream()).messages())
                .isEmpty();

        Map<String, String> outcomes = new HashMap<>();
        new ObjectMapper()
                .readTree(Path.of("target/tck-broken", MemoryLocksTck.class.getName() + ".json")
                        .toFile())
                .get("rules")
                .forEach(rule -> outcomes.put(
                        rule.get("id").asText(), rule.get("outcome").asText()));
        assertThat(outcomes)
                .extractingByKeys("1.3", "2.1", "3.2", "5.4", "7.2", "10.5", "15.1")
                .containsOnly("passed");
        assertThat(outcomes).extractingByKeys("4.1", "10.10", "16.1", "16.4").containsOnly("not offered");
    }

    @Test
    @Tag("slow")
    void aServerMayEndItsLocksLate() {
        MemoryLocksTck.fixtures = () -> new MemoryLocks.Fixture(Flaw.NONE, Duration.ofSeconds(15));

        assertThat(Trial.of(MemoryLocksTck.class, SpecTest.tests().stream()).messages())
                .isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            LOOKS_AND_THEN_LOCKS            | 2.1  | one holder     | two requests
            IS_REENTRANT_FOR_A_CONNECTION   | 2.1  | one holder     | belong to a connection
            IGNORES_CASE                    | 13.1 | one holder     | ignore case
            CLIENT_COUNTS                   | 3.2  | growing tokens | kept by the client
            COUNTS_BEFORE_IT_LOCKS          | 3.2  | growing tokens | raised before the lock
            RELEASE_DELETES_THE_COUNTER     | 3.2  | growing tokens | deleted with the lock
            COUNTER_EXPIRES                 | 5.4  | growing tokens | expire with the lock
            NEVER_EXPIRES                   | 5.4  | expiry         | lack a ttl
            ROUNDS_THE_TTL_DOWN             | 5.4  | expiry         | rounded down
            HEARTBEAT_EXTENDS_NOTHING       | 5.4  | expiry         | after its heartbeat
            REFUSAL_EXTENDS                 | 5.4  | expiry         | others extend it
            REFUSES_A_REPETITION            | 10.5 | the same token | compare its owner
            REPETITION_COUNTS               | 10.5 | the same token | Keep the number
            HEARTBEAT_IGNORES_THE_OWNER     | 1.3  | a check of     | heartbeat has extended
            HEARTBEAT_TAKES_A_FREE_KEY      | 1.3  | a check of     | a free key
            RELEASE_IGNORES_THE_OWNER       | 1.3  | a check of     | release has freed
            HEARTBEAT_LOOKS_AND_THEN_WRITES | 8.1  | a check of     | a late heartbeat
            RELEASE_LOOKS_AND_THEN_DELETES  | 8.1  | a check of     | a late release
            """)
    void aMistakeIsNamedWithItsDutyAndItsCause(Flaw flaw, String rule, String duty, String cause) {
        MemoryLocksTck.fixtures = () -> new MemoryLocks.Fixture(flaw, Duration.ZERO);

        Trial trial = Trial.of(
                MemoryLocksTck.class,
                SpecTest.tests().stream()
                        .filter(test -> test.getDeclaringClass() == LockServiceRules.class
                                && SpecTest.rule(test).id().equals(rule)));

        assertThat(trial.messages().get(rule)).singleElement().asString().contains("the duty '" + duty, cause);
    }

    @Test
    void atomicStepsPassBehindAProxy() {
        assertThat(failuresBehindProxy(Mistake.NONE)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            COUNTS_LATER       | growing tokens | locking and counting
            SETS_THE_TTL_LATER | expiry         | locking and setting the ttl
            EXTENDS_LATER      | a check of     | comparing the owner and setting the ttl
            HIDES_AN_ERROR     | expiry         | catch the error
            """)
    void aProxyFindsFurtherMistakes(Mistake mistake, String duty, String cause) {
        assertThat(failuresBehindProxy(mistake)).singleElement().asString().contains("the duty '" + duty, cause);
    }

    private static List<String> failuresBehindProxy(Mistake mistake) {
        MemoryLocksTck.fixtures = () -> new MemoryLocksBehindProxy(mistake);
        Trial trial = Trial.of(
                MemoryLocksTck.class,
                SpecTest.tests().stream()
                        .filter(test -> test.getDeclaringClass() == LockServiceRules.class
                                && List.of("8.5", "10.16")
                                        .contains(SpecTest.rule(test).id())));
        return trial.messages().values().stream().flatMap(List::stream).toList();
    }
}
