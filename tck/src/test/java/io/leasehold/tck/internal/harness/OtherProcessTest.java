package io.leasehold.tck.internal.harness;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class OtherProcessTest {

    @Test
    void otherOutputIsNoAnswer() {
        try (OtherProcess other = OtherProcess.start(TalkativeClient.class, "memory:")) {
            assertThat(other.ask("start")).isEqualTo("started");
            other.acquire("job", Duration.ofMinutes(1));
            assertThat(other.ask("held", "job")).isEqualTo("true");
            assertThatThrownBy(() -> other.ask("dance")).hasMessageContaining("unknown order: dance");
        }
    }

    @Test
    void aJvmThatEndsAfterOtherOutputHasNotAnswered() {
        try (OtherProcess other = OtherProcess.start(TalkativeClient.class)) {
            assertThatThrownBy(other::answer).hasMessageContaining("ended without an answer");
        }
    }

    /** Prints, and then runs the client if it has a URI. */
    public static final class TalkativeClient {

        private TalkativeClient() {}

        public static void main(String[] arguments) throws IOException {
            System.out.print("[0.001s][warning] from the JVM\nerror of an agent\n\nan unfinished line");
            System.out.flush();
            if (arguments.length > 0) {
                OtherProcess.main(arguments);
            }
        }
    }
}
