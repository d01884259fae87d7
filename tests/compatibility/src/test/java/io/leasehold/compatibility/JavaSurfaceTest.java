package io.leasehold.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.STRING;

import io.leasehold.internal.Internal;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The guard itself: it finds each kind of break, lets additions pass, and asks for the review of a new type. */
class JavaSurfaceTest {

    @TempDir
    Path directory;

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            public class A { public void m() {} }          | public class A {}                                       | gone: .A: void m()
            public class A { public void m() {} }          | public class A { protected void m() {} }                | gone: .A: void m()
            public class A { public void m() {} }          | public class A { public static void m() {} }            | gone: .A: void m()
            public class A { public void m() {} }          | public class A { public final void m() {} }             | ! do not override m()
            public class A { public void m(int... i) {} }  | public class A { public void m(int[] i) {} }            | m(int...)
            public class A { public static int f; }        | public class A { public static long f; }                | gone: .A: static int f
            public class A {}                              | class A {}                                              | gone: .A: class in test
            public class A {}                              | public final class A {}                                 | can be extended
            public class A {}                              | public abstract class A {}                              | can be instantiated
            public class A {}                              | public class A { public A(int i) {} }                   | gone: .A: new()
            public class A implements Cloneable {}         | public class A {}                                       | is Cloneable
            public class A { public class B {} }           | public class A {}                                       | gone: .A$B: class
            public class A<T> {}                           | public class A<T extends Number> {}                     | class<T>
            public interface A { void m(); }               | public interface A { void m() throws Exception; }       | gone: .A: void m()
            public interface A { Class<Long> m(); }        | public interface A { Class<String> m(); }               | Class<Long> m()
            public interface A {}                          | public interface A { void m(); }                        | ! implement m()
            public interface A {}                          | public interface A extends Runnable {}                  | ! implement run()
            public interface A { default void m() {} }     | public interface A { void m(); }                        | ! implement m()
            public abstract class A {}                     | public abstract class A { protected abstract int m(); } | ! implement m()
            public enum A { X, Y }                         | public enum A { X }                                     | static .A Y
            public record A(int x) {}                      | public record A(int x, int y) {}                        | new(int)
            public @interface A {}                         | public @interface A { int x(); }                        | ! give x()
            public @interface A { int x() default 1; }     | public @interface A { int x() default 2; }              | x() default [1]
            """)
    void aBreakIsFound(String released, String today, String report) throws Exception {
        assertThat(Surface.breaks(surface(released), surface(today))).anyMatch(line -> line.contains(report));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            public class A {}                        | public class A { public void m() {} public interface B { void m(); } }
            public class A { void m() {} }           | public class A {}
            public class A { protected void m() {} } | public class A { public void m() {} }
            public class A { public void m() {} }    | public class A extends B {} class B { public void m() {} }
            public final class A {}                  | public class A {}
            public interface A { void m(); }         | public interface A { default void m() {} default void n() {} }
            public enum A { X }                      | public enum A { X, Y }
            public record A(int x) {}                | public record A(int x, int y) { public A(int x) { this(x, 0); } }
            public @interface A {}                   | public @interface A { int x() default 1; }
            """)
    void aCompatibleChangePasses(String released, String today) throws Exception {
        assertThat(Surface.breaks(surface(released), surface(today))).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            class A {}        | public class A<T extends Number> {}           | io.leasehold.A
            public class A {} | public class A { public interface B {} }      | io.leasehold.A$B
            public class A {} | public class A { protected record B() {} }    | io.leasehold.A$B
            public class A {} | public class A { public enum B { X {}, Y } }  | io.leasehold.A$B
            public class A {} | public class A { public @interface B {} }     | io.leasehold.A$B
            """)
    void aNewTypeMustBeListed(String released, String today, String type) throws Exception {
        List<String> before = surface(released);
        List<String> now = surface(today);
        assertThat(NewTypes.problems(before, now, NewTypes.EMPTY))
                .singleElement(STRING)
                .startsWith(type + " is a new public type")
                .contains("add this name to", "new-types.txt");
        assertThat(NewTypes.problems(before, now, List.of("# a comment", "", type)))
                .isEmpty();
    }

    @Test
    void hiddenTypesAndNewMembersNeedNoEntry() throws Exception {
        List<String> today = surface("public class A { public void m() {} class B {} } class C { public class D {} }");
        assertThat(NewTypes.problems(surface("public class A {}"), today, NewTypes.EMPTY))
                .isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"io.leasehold.A", "io.leasehold.A$Hidden", "io.leasehold.Gone"})
    void aStaleEntryIsFound(String type) throws Exception {
        List<String> surface = surface("public class A { class Hidden {} }");
        assertThat(NewTypes.problems(surface, surface, List.of(type)))
                .singleElement(STRING)
                .startsWith(type + " is no new public type: remove it from");
    }

    @ParameterizedTest
    @ValueSource(strings = {"internal", "internal.sql", "spring.internal", "raft.member.internal.storage", "cli.web"})
    void anInternalPackageIsNoPromise(String name) throws Exception {
        assertThat(surface("io.leasehold." + name, "public class A {}")).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"spring.boot", "international", "clickhouse"})
    void anyOtherPackageIsGuarded(String name) throws Exception {
        assertThat(surface("io.leasehold." + name, "public class A {}")).contains("." + name + ".A: class in test");
    }

    @Test
    void whatIsMarkedInternalIsNoPromise() throws Exception {
        assertThat(surface("@Internal public class A { public class B {} }")).isEmpty();
        assertThat(
                        surface(
                                "public class A { @Internal public A(int i) {} public A() {} @Internal public void m() {} @Internal public class B {} }"))
                .isEqualTo(surface("public class A {}"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            public class A { public void m() {} }   | public class A {}                 | `A.m`   | `A`
            public class A { public void m() {} }   | class A {}                        | `A`     | `Any` and A
            public class A { public class B {} }    | public class A {}                 | `A.B`   | `A`
            public interface A {}                   | public interface A { void m(); }  | `A.m`   | `m`
            public enum A { X, Y }                  | public enum A { X }               | `A.Y`   | `A.X`
            public record A(int x) {}               | public record A(int x, int y) {}  | `new A` | `A`
            """)
    void aBreakNeedsAStepThatNamesIt(String released, String today, String step, String tooLittle) throws Exception {
        List<String> before = surface(released);
        List<String> now = surface(today);
        assertThat(steps("### Upgrade from 12345678\n\n* Replace\n  " + step).missing(before, now))
                .isEmpty();
        assertThat(List.of(
                        "### Upgrade from 12345678\n\n* " + tooLittle,
                        "### Upgrade from 12345678\n\n### Features\n\n* " + step,
                        "### Upgrade from 00000000\n\n* " + step))
                .allSatisfy(changelog -> assertThat(steps(changelog).missing(before, now))
                        .isNotEmpty()
                        .allMatch(problem -> problem.endsWith("in one upgrade step")));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            leasehold exec: --wait VALUE   | leasehold exec: --help | `exec --wait`               | `exec --wait-for-background`
            leasehold: exit code 65        | leasehold: --help      | `leasehold`: `exit code 65` | `leasehold`: `exit code 64`
            redis: tls can be OFF          | redis: tls             | `redis:` and `tls`          | `redis:`
            leasehold.ttl: default 15s     | leasehold.ttl: type    | `leasehold.ttl`             | `leasehold.uri`
            """)
    void anOptionOrASettingNeedsAStepToo(String gone, String stays, String step, String tooLittle) {
        String heading = "### Upgrade from 12345678\n* ";
        assertThat(steps(heading + step).missing(List.of(gone, stays), List.of(stays)))
                .isEmpty();
        assertThat(steps(heading + tooLittle).missing(List.of(gone, stays), List.of(stays)))
                .hasSize(1);
    }

    private static UpgradeSteps steps(String changelog) {
        return new UpgradeSteps(changelog, "1234567890");
    }

    private List<String> surface(String source) throws Exception {
        return surface("io.leasehold", source);
    }

    private List<String> surface(String packageName, String source) throws Exception {
        Path classes = Files.createTempDirectory(directory, "classes");
        Path file = Files.writeString(
                classes.resolve("A.java"),
                "package " + packageName + "; import io.leasehold.internal.Internal; " + source);
        String[] arguments = {
            "-proc:none", "-cp", System.getProperty("java.class.path"), "-d", classes.toString(), file.toString()
        };
        assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments))
                .isZero();
        try (URLClassLoader loader =
                new URLClassLoader(new URL[] {classes.toUri().toURL()}, Internal.class.getClassLoader())) {
            return JavaSurface.of("test", PublishedModule.classesIn(classes), loader);
        }
    }
}
