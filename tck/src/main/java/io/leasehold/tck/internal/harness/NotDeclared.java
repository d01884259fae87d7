package io.leasehold.tck.internal.harness;

import org.opentest4j.TestAbortedException;

/** Aborts a test because the provider does not declare the capability, or has no store. */
public final class NotDeclared extends TestAbortedException {
    private static final long serialVersionUID = 1L;

    public NotDeclared(String what) {
        super("not declared: " + what);
    }
}
