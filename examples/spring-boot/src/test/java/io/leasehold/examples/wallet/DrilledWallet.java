package io.leasehold.examples.wallet;

import java.lang.management.ManagementFactory;
import org.springframework.boot.SpringApplication;
import org.springframework.context.annotation.Primary;
import org.springframework.jdbc.core.simple.JdbcClient;

/**
 * Runs the wallet, and obeys the lines of its standard input. After {@code halt PREFIX}, each booking whose request begins so halts between its
 * read and its commit, until the line {@code go on}. The line {@code measure} prints the bytes in the heap and the number of platform threads.
 */
final class DrilledWallet {

    static final String READY = "is ready";
    static final String HALTS = "halts in ";
    static final String MEASURED = "measured ";

    private DrilledWallet() {}

    public static void main(String... arguments) {
        HaltingOutbox outbox = SpringApplication.run(new Class<?>[] {Application.class, HaltingOutbox.class}, arguments)
                .getBean(HaltingOutbox.class);
        IO.println(READY);
        for (String line = IO.readln(); line != null; line = IO.readln()) {
            switch (line) {
                case "measure" -> measure();
                case "go on" -> outbox.haltAt("");
                default -> outbox.haltAt(line.substring("halt ".length()));
            }
            IO.println("obeyed " + line);
        }
        Runtime.getRuntime().halt(1); // the test's JVM is gone
    }

    private static void measure() {
        ManagementFactory.getMemoryMXBean().gc();
        IO.println(MEASURED
                + ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed() + " "
                + ManagementFactory.getThreadMXBean().getThreadCount());
    }

    /** The ledger adds to the outbox when it has read the account, and has not yet written the new balance. */
    @Primary
    static class HaltingOutbox extends Outbox {
        private final JdbcClient database;
        private volatile String prefix = "";

        HaltingOutbox(JdbcClient database) {
            super(database);
            this.database = database;
        }

        synchronized void haltAt(String requests) {
            prefix = requests;
            notifyAll();
        }

        @Override
        void add(long entry) {
            String halted = prefix;
            if (!halted.isEmpty()) {
                String request = database.sql("SELECT request FROM entry WHERE id = ?")
                        .param(entry)
                        .query(String.class)
                        .single();
                if (request.startsWith(halted)) {
                    halt(request);
                }
            }
            super.add(entry);
        }

        /** Neither the server's timeout nor an interrupt ends this transaction, so that only the fence can. */
        private void halt(String request) {
            database.sql("SET LOCAL idle_in_transaction_session_timeout = 0").update();
            IO.println(HALTS + request);
            synchronized (this) {
                while (!prefix.isEmpty()) {
                    try {
                        wait();
                    } catch (InterruptedException _) {
                        IO.println("ignores an interrupt in " + request);
                    }
                }
            }
        }
    }
}
