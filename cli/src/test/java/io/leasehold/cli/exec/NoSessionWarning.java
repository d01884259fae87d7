package io.leasehold.cli.exec;

import org.jspecify.annotations.NullMarked;

/** The line that {@code exec} prints first on a system without {@code setsid} or {@code /proc}, such as macOS. */
@NullMarked
public final class NoSessionWarning {

    private NoSessionWarning() {}

    /** Removes the warning from stderr on such a system. On any other it stays, and fails the test. */
    public static String removeIfDue(String err) {
        return ChildInSession.isPossible() ? err : err.replaceFirst("^leasehold: this system has no /proc.*\\R", "");
    }
}
