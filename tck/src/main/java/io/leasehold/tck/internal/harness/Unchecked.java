package io.leasehold.tck.internal.harness;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.Callable;

/** Runs calls that throw checked exceptions where none may be thrown. */
public final class Unchecked {

    private Unchecked() {}

    /** Returns the result of the call. An interrupt is a failure of the test. */
    public static <T> T call(Callable<T> call) {
        try {
            return call.call();
        } catch (RuntimeException e) {
            throw e;
        } catch (IOException e) { // its message names the file or the program
            throw new UncheckedIOException(e);
        } catch (Exception e) {
            throw new AssertionError("the call was interrupted", e);
        }
    }
}
