package io.leasehold.spring.boot;

/** Tells whether Spring's test framework starts the application. Spring Boot's own developer tools find that out in the same way. */
final class TestRun {

    private TestRun() {}

    static boolean isStarting() {
        return isCalledFrom("org.springframework.test.context.");
    }

    /** Also if the test starts the application by itself. */
    static boolean isInAnyTest() {
        return isStarting() || isCalledFrom("org.junit.") || isCalledFrom("org.testng.");
    }

    private static boolean isCalledFrom(String packages) {
        return StackWalker.getInstance()
                .walk(frames -> frames.anyMatch(frame -> frame.getClassName().startsWith(packages)));
    }
}
