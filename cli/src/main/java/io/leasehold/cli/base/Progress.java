package io.leasehold.cli.base;

import java.util.Locale;

/** Counts the keys that a command has dealt with, in the last line of a terminal. Closing clears the line. */
public final class Progress implements AutoCloseable {

    private final Console console;
    private final String verb;
    private long keys;

    public Progress(Console console, String verb) {
        this.console = console;
        this.verb = verb;
    }

    public void add(long more) {
        keys += more;
        console.progress(String.format(Locale.ROOT, "%s %,d keys", verb, keys));
    }

    /** Makes room for a message. The next {@link #add} shows the count again. */
    public void clear() {
        if (keys > 0) {
            console.progress("");
        }
    }

    @Override
    public void close() {
        clear();
    }
}
