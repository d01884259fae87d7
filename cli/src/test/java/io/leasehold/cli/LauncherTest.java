package io.leasehold.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.leasehold.servers.EtcdLauncher;
import io.leasehold.servers.FailureLogs;
import io.leasehold.servers.RunningServer;
import io.leasehold.servers.ThirdPartyLocks;
import java.io.File;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Jobs behind the launcher of the package, which is given this test's JVM and class path. There is no locale, as under cron. */
@Tag("servers")
class LauncherTest {

    /** Names that dash drops, that shells change, that the launcher uses itself, and that would steer our JVM. */
    private static final String ODD_VARIABLES = """
            env spring.profiles.active=prød 'a-b=two
            lines' 'BASH_FUNC_job%%=() { true; }' PS1='$ ' IFS=: SHLVL=7 TMOUT=1 home=mine options=mine argument=mine "latin1=$(printf '\\351')" \\
              LC_ALL=xx_XX.UTF-8 JAVA_TOOL_OPTIONS=-XX:+UseG1GC JDK_JAVA_OPTIONS=-javaagent:/missing.jar _JAVA_OPTIONS=-Xmx1m \\
              "large=$(printf '%0120000d' 1)" \
            """;

    @TempDir
    private Path directory;

    @BeforeEach
    void install() throws IOException {
        Path lib = Files.createDirectories(directory.resolve("lib"));
        Path launcher = Files.createDirectories(directory.resolve("bin")).resolve("leasehold");
        Files.copy(Path.of("../packaging/leasehold"), launcher);
        Files.setPosixFilePermissions(launcher, PosixFilePermissions.fromString("rwx------"));
        Files.copy(Path.of("../packaging/environment.sh"), lib.resolve("environment.sh"));
        Path java = Files.createDirectories(directory.resolve("runtime/bin")).resolve("java");
        Files.writeString(java, "#!/bin/sh\nexec '" + System.getProperty("java.home") + "/bin/java' \"$@\"\n");
        Files.setPosixFilePermissions(java, Files.getPosixFilePermissions(launcher));
        Files.createSymbolicLink(lib.resolve("leasehold-files.jar"), JobJars.JAR);
        Files.createSymbolicLink(lib.resolve("leasehold-files.jsa"), JobJars.ARCHIVE);
        List<String> classPath = Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
                .map(entry -> Path.of(entry).toUri().toString())
                .toList();
        for (String name : List.of("leasehold", "leasehold-redis")) {
            JobJars.writeJarNaming(classPath, lib.resolve(name + ".jar"));
            // if the archive that the launcher names is missing, the JVM does not even use its own
            Files.createSymbolicLink(
                    lib.resolve(name + ".jsa"), Path.of(System.getProperty("java.home"), "lib/server/classes.jsa"));
        }
    }

    /** Returns stdout and stderr. The script is a file, so that the locale of this JVM does not touch it. */
    private String bash(String script) throws IOException, InterruptedException {
        Path out = FailureLogs.newLog("bash");
        ProcessBuilder builder = new ProcessBuilder(
                        "bash",
                        Files.writeString(directory.resolve("script"), script).toString())
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(out.toFile());
        builder.environment().clear();
        builder.environment().put("PATH", directory + "/bin:/usr/bin:/bin");
        builder.environment().put("HOME", directory.toString());
        Process process = builder.start();
        try {
            assertThat(process.waitFor(2, TimeUnit.MINUTES)).as("has ended").isTrue();
        } finally {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly();
        }
        return new String(Files.readAllBytes(out), UTF_8);
    }

    @Test
    void theJobGetsTheSameEnvironmentAsWithoutUs() throws Exception {
        assertThat(bash("""
                        odd() { %s "$@"; }
                        odd env -0 | sort -z >direct
                        odd leasehold exec k -- leasehold gate k.gate -- env -0 | sort -z >behind
                        grep -zavE '^LEASEHOLD_(KEY|HOLDER|TOKEN|FENCE)=' behind | cmp - direct && grep -zac ^LEASEHOLD_ behind
                        """.formatted(ODD_VARIABLES.stripTrailing()))).isEqualTo("4\n");
    }

    @Test
    void aFurtherProviderComesFromItsOwnClassPath() throws Exception {
        ThirdPartyLocks.register(ThirdPartyLocks.class, directory.resolve("my provider"));

        assertThat(bash("""
                export LEASEHOLD_PROVIDER=locks:
                leasehold exec k -- true 2>&1 | grep -o LEASEHOLD_CLASSPATH
                export LEASEHOLD_CLASSPATH="$HOME/lib/none/*:$HOME/my provider"
                leasehold exec --wait forever --at-most-for 1m k -- printenv LEASEHOLD_KEY
                leasehold exec --at-least-for 1m k -- echo ran 2>&1 | grep -oE 'ran$|does not offer minimum holds'
                """)).isEqualTo("LEASEHOLD_CLASSPATH\nk\ndoes not offer minimum holds\n");
    }

    /** Cron mails whatever a job prints. The JVM would warn of native libraries and {@code sun.misc.Unsafe}. The checkout counts as built. */
    @Test
    void theLauncherOfACheckoutAddsNothingToTheJobsOutput() throws Exception {
        try (RunningServer etcd = new EtcdLauncher(directory.resolve("etcd")).start()) {
            assertThat(bash("""
                            source='%s'
                            mkdir -p checkout/{.leasehold-build,build,packaging,cli,provider-raft/client} && cd checkout
                            for file in leasehold build/maven.sh packaging/environment.sh; do cp "$source/$file" "$file"; done
                            touch pom.xml {cli,provider-raft/client}/pom.xml
                            export JAVA_HOME=$HOME/runtime
                            printf '%%s\\n' "$JAVA_HOME/bin/java" "$HOME/lib/leasehold.jar" >.leasehold-build/current
                            sh leasehold exec --provider '%s' k -- echo ran
                            """.formatted(Path.of("..").toAbsolutePath(), etcd.uri())))
                    .isEqualTo("ran\n");
        }
    }

    /** The shell's trace shows how much of the file the launcher has read. */
    @Test
    void anOversizedProviderFileIsRefusedUnread() throws Exception {
        Files.writeString(directory.resolve("uri"), "x".repeat(2 << 20));
        assertThat(bash("""
                sh -x bin/leasehold exec --provider-file uri k -- echo ran 2>trace
                echo $?
                grep -o 'larger than the maximum' trace
                """)).isEqualTo("64\nlarger than the maximum\n");
        assertThat(Files.size(directory.resolve("trace"))).isLessThan(1 << 20);
    }

    @Test
    @Tag("slow")
    void theNightlyExportReplacesTheLastOneOnlyIfItSucceeds() throws Exception {
        assertThat(bash("""
                export LEASEHOLD_PROVIDER=file://$HOME/leases
                night() { { %s; } >/dev/null 2>&1; echo "$? $(grep -c order/ leases.jsonl)"; }
                leasehold exec order/1 -- true; night
                leasehold exec order/2 -- true; night
                LEASEHOLD_PROVIDER=unknown: night
                echo 'left by a crash' >leases.new
                leasehold exec order/3 -- true; night
                """.formatted(lineOf("operate/raft.md", "leasehold export leases."))))
                .isEqualTo("0 1\n0 2\n64 2\n0 3\n");
    }

    @Test
    @Tag("slow")
    void theOtherCommandsForCronWorkOnTheSecondNight() throws Exception {
        String job = lineOf("start/cron-job.md", "0 3 * * * ")
                .replace("0 3 * * * ", "")
                .replace("etcd://etcd-1:2379", "$LEASEHOLD_PROVIDER")
                .replace("--at-least-for 1m", "--at-least-for 1s")
                .replace("/opt/report.sh", "echo report");
        String forget = lineOf("operate/clean-up.md", "./leasehold forget");
        assertThat(bash("""
                export LEASEHOLD_PROVIDER=file://$HOME/leases
                for night in 1 2; do
                  %s && %s >/dev/null
                  echo $?
                  sleep 2
                done
                """.formatted(job, forget))).isEqualTo("report\n0\nreport\n0\n");
    }

    private static String lineOf(String page, String text) throws IOException {
        return Files.readAllLines(Path.of("../docs", page)).stream()
                .filter(line -> line.contains(text))
                .findFirst()
                .orElseThrow()
                .replace("./leasehold", "leasehold");
    }

    @Test
    void keysArgumentsAndDirectoriesNeedNoLocale() throws Exception {
        assertThat(bash("""
                        export HOME=$HOME/josé
                        leasehold exec bücher -- sh -c 'echo "$LEASEHOLD_KEY $1 ${LC_ALL-none}"; exit 7' sh Grüße
                        echo $?
                        leasehold list --json | cut -d , -f 1
                        ls "$HOME/.local/state/leasehold" | head -n 1
                        """)).isEqualTo("bücher Grüße none\n7\n{\"key\":\"bücher\"\nleases\n");
    }

    @Test
    void theJobGetsTheDescriptorsThatCanBeOpenedAgainWithoutLoss() throws Exception {
        assertThat(bash("""
                        echo read >in; echo first >log
                        leasehold exec k -- leasehold gate k.gate -- \\
                          bash -c 'cat "$1" - <&3; echo second >&4; echo copy >&5; [ -e /dev/fd/6 ] || echo closed' \\
                          bash <(echo piped) 3<in 4>>log 5>&1 6>positioned
                        cat log
                        """)).isEqualTo("piped\nread\ncopy\nclosed\nfirst\nsecond\n");
    }

    @Test
    @Tag("slow")
    void theJobGetsItsOptionsWithAndWithoutTheDashes() throws Exception {
        assertThat(bash("""
                        leasehold exec k printf '[%s]' -h --json -x
                        leasehold exec k -- printf '[%s]' -- --ttl '${env:HOME}'
                        """)).isEqualTo("[-h][--json][-x][--][--ttl][${env:HOME}]");
    }

    @Test
    void aFullDiskFailsTheCommandButAReaderThatHasEnoughDoesNot() throws Exception {
        assertThat(bash("""
                        export LEASEHOLD_PROVIDER=file://$HOME/leases
                        leasehold inspect k >/dev/full; echo $?
                        leasehold watch k | true; echo "${PIPESTATUS[0]}"
                        """)).isEqualTo("leasehold: stdout cannot be written, so the output is incomplete\n73\n0\n");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            leasehold exec k -- true                                                | leasehold-files.jar
            leasehold exec --provider file:///leases k -- true                      | leasehold-files.jar
            LEASEHOLD_PROVIDER=etcd://db leasehold gate k.gate -- true              | leasehold-files.jar
            LEASEHOLD_PROVIDER=redis://db leasehold exec k -- true                  | leasehold-redis.jar
            leasehold elect --provider=valkey-cluster://db k -- true                | leasehold-redis.jar
            leasehold inspect k --provider jdbc:postgresql://db/app                 | leasehold-postgresql.jar
            leasehold exec --provider-file uri k -- true                            | leasehold-postgresql.jar
            leasehold elect --provider-file uri k -- true                           | leasehold.jar
            leasehold exec --provider-file=missing k -- true                        | leasehold.jar
            leasehold exec --provider jdbc:mariadb://db/app k -- true               | leasehold.jar
            leasehold exec --provider redis-typo://db k -- true                     | leasehold.jar
            leasehold exec --moving-to redis://db k -- true                         | leasehold-redis.jar
            LEASEHOLD_MOVING_TO=etcd://db leasehold exec k -- true                  | leasehold.jar
            leasehold exec --provider-file uri --moving-to=redis://db k -- true     | leasehold.jar
            LEASEHOLD_PROVIDER=etcd://db leasehold exec k job --provider redis://db | leasehold.jar
            LEASEHOLD_PROVIDER=redis://db leasehold providers                       | leasehold.jar
            """)
    void theClassPathServesEveryStoreThatIsNamed(String command, String jar) throws Exception {
        Files.writeString(directory.resolve("uri"), "# redis://old\n\n# new\rpostgres://db/app\nredis://unused\n");
        Files.writeString(directory.resolve("runtime/bin/java"), """
                #!/bin/sh
                while [ "$1" != -jar ]; do shift; done
                basename "$2"
                """);
        assertThat(bash(command)).isEqualTo(jar + "\n");
    }

    @Test
    void theUriMayComeFromAPipeOrFromStdin() throws Exception {
        assertThat(bash("""
                        echo "file://$HOME/leases" >uri
                        leasehold exec --provider-file <(cat uri) k -- echo pipe
                        leasehold exec --provider-file /dev/stdin k -- echo stdin <uri
                        """)).isEqualTo("pipe\nstdin\n");
    }

    @Test
    @Tag("slow")
    void aDriverInitialisesTheFlightRecorderOnlyOnRequest() throws Exception {
        try (Socket refusing = new Socket()) {
            refusing.bind(new InetSocketAddress("127.0.0.1", 0));
            assertThat(bash("""
                            for option in '' -Dio.lettuce.core.jfr=true; do
                              LEASEHOLD_JAVA_OPTS="-verbose:class $option" leasehold exec --wait 0 --provider redis://127.0.0.1:%d k -- true 2>&1 |
                                grep -c ' jdk.jfr.internal.MetadataRepository source'
                            done
                            """.formatted(refusing.getLocalPort()))).isEqualTo("0\n1\n");
        }
    }

    @Test
    void onlyAMemberEndsWhenItsMemoryIsFull() throws Exception {
        assertThat(bash("""
                        export LEASEHOLD_JAVA_OPTS='-XX:+PrintCommandLineFlags -version'
                        leasehold raft start 2>&1 | grep -c +ExitOnOutOfMemoryError
                        leasehold raft status 2>&1 | grep -c +ExitOnOutOfMemoryError
                        """)).isEqualTo("1\n0\n");
    }

    @Test
    void theJobRunsWithTheFirstTemporaryDirectoryThatWorks() throws Exception {
        assertThat(bash("""
                        mkdir mine
                        TMPDIR=mine LEASEHOLD_JAVA_OPTS=-Djava.io.tmpdir=/proc leasehold exec k -- sh -c 'ls mine/*'
                        """)).isEqualTo("go\n");
    }

    /** Runs the script as PID 1, with mounts of its own. */
    private String inContainer(String script) throws Exception {
        String unshare =
                "unshare $([ $UID = 0 ] || echo --map-root-user) --mount --pid --fork --kill-child --mount-proc ";
        assumeThat(bash(unshare + "true"))
                .as("why this host allows no namespaces")
                .isEmpty();
        Files.writeString(directory.resolve("init"), script);
        return bash(unshare + "bash -e init; echo exit $?");
    }

    @Test
    @Tag("slow")
    void aReadOnlyRootNeedsOnlySharedMemory() throws Exception {
        assertThat(inContainer("""
                        read_only() { mount --rbind "$1" "$1"; mount -o remount,bind,ro "$1"; }
                        read_only /tmp
                        read_only "$HOME"
                        leasehold exec --provider local:x k -- echo ran
                        read_only /dev/shm
                        leasehold exec --provider local:x k -- echo ran
                        """)).isEqualTo("""
                        ran
                        leasehold: cannot create a temporary file in /tmp (Read-only file system), /dev/shm (Read-only file system); \
                        set TMPDIR to a writable directory
                        exit 70
                        """);
    }

    @Test
    void asPid1ItReapsOrphansForwardsSignalsAndKeepsTheExitCode() throws Exception {
        assertThat(inContainer("""
                        mkdir full; mount -t tmpfs -o nr_inodes=2 none full # room for a directory, but not for the fifo
                        TMPDIR=full exec leasehold exec --provider "file:$PWD/leases" --at-most-for 1m k -- bash -c '
                          orphan=$(sleep 0.1 & echo $!)
                          while [ -e "/proc/$orphan" ]; do sleep 0.05; done
                          trap "exit 7" TERM
                          kill 1
                          while :; do :; done'
                        """)).isEqualTo("exit 7\n");
    }
}
