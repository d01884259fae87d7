package io.leasehold.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.leasehold.servers.Launcher;
import io.leasehold.servers.RunningServer;
import io.leasehold.tck.ServerProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** A server of named values. They are saved as {@code entries.jsonl}, in the order of their names. */
abstract class EntryStore implements Store {

    static final String FILE = "entries.jsonl";
    private static final ObjectMapper JSON = new ObjectMapper();

    final int port = ServerProcess.freePort();
    final Path work;
    private ServerProcess server;
    private String uri;

    /**
     * A name with text, other bytes or fields; the other two are null.
     *
     * @param table null for the table of the leases
     */
    @JsonInclude(JsonInclude.Include.NON_NULL)
    record Entry(String name, String text, byte[] base64, Map<String, String> fields, String table) {

        static Entry of(String name, byte[] value) {
            String text = new String(value, UTF_8);
            return Arrays.equals(text.getBytes(UTF_8), value)
                    ? new Entry(name, text, null, null, null)
                    : new Entry(name, null, value, null, null);
        }

        static Entry of(String name, Map<String, String> fields) {
            return new Entry(name, null, null, new TreeMap<>(fields), null);
        }

        /** Notes the table that it was read from. */
        Entry in(String source, String ofLeases) {
            return new Entry(name, text, base64, fields, source.equals(ofLeases) ? null : source);
        }

        String tableOr(String ofLeases) {
            return table == null ? ofLeases : table;
        }

        byte[] value() {
            return text == null ? base64 : text.getBytes(UTF_8);
        }
    }

    EntryStore(Path work) {
        this.work = work;
    }

    abstract List<Entry> read() throws Exception;

    abstract void write(List<Entry> entries) throws Exception;

    abstract void clear() throws Exception;

    /** Starts the server on {@link #port}, and returns the launcher's URI for it. */
    final String run(Launcher launcher) {
        RunningServer started = launcher.port(port).start();
        server = started.process();
        return started.uri();
    }

    final void restartServer() {
        server.restart();
    }

    @Override
    public final String startWith(Path saved) throws Exception {
        if (uri == null) {
            uri = start();
        } else {
            clear();
            assertThat(read()).as("what is left of the last sample").isEmpty();
        }
        List<Entry> entries = new ArrayList<>();
        for (String line : Files.readAllLines(saved.resolve(FILE))) {
            entries.add(JSON.readValue(line, Entry.class));
        }
        write(entries);
        return uri;
    }

    @Override
    public final void save(Path saved) throws Exception {
        List<String> lines = new ArrayList<>();
        for (Entry entry :
                read().stream().sorted(Comparator.comparing(Entry::name)).toList()) {
            lines.add(JSON.writeValueAsString(entry));
        }
        Files.write(saved.resolve(FILE), lines);
    }

    @Override
    public void close() {
        if (server != null) {
            server.kill();
            server.close();
        }
    }
}
