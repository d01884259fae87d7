package io.leasehold.examples.support;

import io.leasehold.LeaseException;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;

/**
 * Lets a {@link Child} answer the commands of its test, a line each. A command that ends with {@code @POINT} stops at that point, answers {@code at POINT},
 * and goes on after the next line. So a test pauses a process exactly where that does harm.
 */
public final class Commands {

    static final String ANSWER = "> ";

    private final BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    private final ProcessHandle test = ProcessHandle.current().parent().orElseThrow();
    private String stopAt = "";

    /** Runs one command and returns the answer. */
    public interface Handler {
        String run(String verb) throws Exception;
    }

    /** Returns when the test has gone. */
    public void serve(Handler handler) throws Exception {
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            String[] commandAndPoint = (line + " @").split(" @", -1);
            stopAt = commandAndPoint[1];
            try {
                System.out.println(ANSWER + handler.run(commandAndPoint[0]));
            } catch (LeaseException e) {
                System.out.println(ANSWER + "refused: " + e.getClass().getSimpleName());
            }
        }
    }

    /** Stops here if the command says so. Only the thread that serves may call it. */
    public void reach(String point) throws IOException {
        if (stopAt.equals(point)) {
            stopAt = "";
            System.out.println(ANSWER + "at " + point);
            if (input.readLine() == null) {
                throw new IOException("the test has gone");
            }
        }
    }

    /** Whether the command is yet to stop at this point. */
    public boolean stopsAt(String point) {
        return stopAt.equals(point);
    }

    /** False if the next command waits, or the test has gone. */
    public boolean isUndisturbed() throws IOException {
        return !input.ready() && test.isAlive();
    }
}
