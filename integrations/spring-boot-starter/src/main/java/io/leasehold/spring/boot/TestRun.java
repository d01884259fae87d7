package io.leasehold.spring.boot;

/** Tells whether Spring's test framework starts the application. Spring Boot's own developer tools find that out in the same way. */
final class TestRun {

    private TestRun() {}

    static boolean isStarting() {
        return StackWalker.getInstance()
                .walk(frames ->
                        frames.anyMatch(frame -> frame.getClassName().startsWith("org.springframework.test.context.")));
    }
}
