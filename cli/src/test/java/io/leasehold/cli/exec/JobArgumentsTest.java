package io.leasehold.cli.exec;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.cli.Invocation;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine.Model.CommandSpec;

class JobArgumentsTest {

    private String separate(String line) {
        CommandSpec exec = CommandSpec.forAnnotatedObject(new ExecCommand());
        return String.join(" ", JobArguments.separate(exec, List.of(line.split(" "))));
    }

    @ParameterizedTest
    @CsvSource({
        "k job, k -- job",
        "k job -h, k -- job -h",
        "k job --json report --help -x, k -- job --json report --help -x",
        "--ttl 5s --json k --wait=0 job -h, --ttl 5s --json k --wait=0 -- job -h",
        "k -- job --ttl 5s -- -h, k -- job --ttl 5s -- -h",
        "-- k job -h, -- k job -h",
        "k job --permits 3 --shared, k -- job --permits 3 --shared",
        "--permits 3 --short-lived k job, --permits 3 --short-lived k -- job",
        "k job --ttl 5s, k -- job --ttl 5s",
        "k job --json --wait=0, k -- job --json --wait=0",
        "k git log -- file, k -- git log -- file",
        "k job -h --ttl 5s, k -- job -h --ttl 5s",
        "k job -hx -- y, k -- job -hx -- y",
        "k -h, k -h"
    })
    void allThatFollowsTheProgramIsTheJobs(String typed, String read) {
        assertThat(separate(typed)).isEqualTo(read);
    }

    @ParameterizedTest
    @CsvSource({
        "exec -n k job, --wait 0",
        "exec -xn k -- job, --wait 0",
        "exec --ttl 5s --nonblock k job, --wait 0",
        "exec -w 10 k -- job, --wait 10s",
        "exec -w10 k job, --wait 10s",
        "exec --timeout=10 k job, --wait 10s",
        "exec k -c job, -- sh -c",
        "exec -s k job, --shared",
        "elect -n k job, --wait 0 with",
        "gate file -c job, -- sh -c"
    })
    void anOptionOfFlockIsAnsweredWithOursInOneLine(String typed, String ours) {
        Invocation result = Invocation.of(typed.split(" ", -1));
        assertThat(result.exitCode()).isEqualTo(64);
        assertThat(result.err()).hasLineCount(1).contains("is an option of flock", ours);
    }

    @ParameterizedTest
    @ValueSource(strings = {"k sh -c job", "k -- job -n", "-- -n job"})
    void theJobMayHaveOptionsOfFlock(String typed) {
        CommandSpec exec = CommandSpec.forAnnotatedObject(new ExecCommand());
        assertThat(JobArguments.optionsBeforeCommand(exec, List.of(typed.split(" "))))
                .isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "exec sh -c job, forgotten the key",
        "exec sh -c job -- argument, forgotten the key",
        "elect sh -e job, forgotten the key",
        "exec rsync -e ssh a b, Unknown option"
    })
    void aForgottenKeyIsNotBlamedOnFlock(String typed, String cause) {
        Invocation result = Invocation.of(typed.split(" ", -1));
        assertThat(result.exitCode()).isEqualTo(64);
        assertThat(result.err()).contains(cause).doesNotContain("flock");
    }
}
