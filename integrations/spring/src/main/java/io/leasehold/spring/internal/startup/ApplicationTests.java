package io.leasehold.spring.internal.startup;

import io.leasehold.LeaseClient;

/** Recognises the tests of an application, which start only a part of it and mock the rest. */
public final class ApplicationTests {

    private ApplicationTests() {}

    static boolean isStarting() {
        return StackWalker.getInstance()
                .walk(frames ->
                        frames.anyMatch(frame -> frame.getClassName().startsWith("org.springframework.test.context.")));
    }

    /** Outside a test, a generated class may be a proxy of a real client. Mocks cannot tell a store's limits, and a test may verify that nobody has called them. */
    public static boolean isMock(LeaseClient client) {
        String type = client.getClass().getName();
        return type.contains("$MockitoMock") || (type.contains("$") && isStarting());
    }
}
