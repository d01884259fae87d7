package io.leasehold.azure.blob;

import java.io.PrintWriter;
import java.io.StringWriter;

/** Shows an error as a log would. */
final class Traces {

    private Traces() {}

    static String of(Throwable error) {
        StringWriter trace = new StringWriter();
        error.printStackTrace(new PrintWriter(trace));
        return trace.toString();
    }
}
