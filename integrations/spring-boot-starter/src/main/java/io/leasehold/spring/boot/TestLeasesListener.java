package io.leasehold.spring.boot;

import io.leasehold.testing.TestLeases;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.TestContextAnnotationUtils;
import org.springframework.test.context.support.AbstractTestExecutionListener;

/** Resets the leases after each method of a test with {@link AutoConfigureTestLeases}. */
final class TestLeasesListener extends AbstractTestExecutionListener {

    private static final String TEST = TestLeasesListener.class.getName();

    /** Before Spring's listener for transactions, so that the reset follows the end of the test's transaction. */
    @Override
    public int getOrder() {
        return 3_900;
    }

    @Override
    public void beforeTestMethod(TestContext test) {
        AutoConfigureTestLeases annotation =
                TestContextAnnotationUtils.findMergedAnnotation(test.getTestClass(), AutoConfigureTestLeases.class);
        if (annotation != null && annotation.reset()) {
            TestLeases leases = test.getApplicationContext().getBean("testLeases", TestLeases.class);
            test.setAttribute(TEST, leases.beginTest());
        }
    }

    @Override
    public void afterTestMethod(TestContext test) throws Exception {
        if (test.removeAttribute(TEST) instanceof AutoCloseable begun) {
            begun.close();
        }
    }
}
