package io.leasehold.cli.admin;

import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseId;
import io.leasehold.LeaseRecord;
import io.leasehold.cli.base.Console;
import io.leasehold.cli.base.Progress;
import io.leasehold.cli.base.SortedLines;
import io.leasehold.cli.show.RecordView;
import io.leasehold.recordstore.json.RecordCodec;
import java.io.BufferedWriter;
import java.io.Closeable;
import java.io.IOException;
import java.io.Writer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Iterator;
import java.util.Map;

/** Reads all records for one run of {@code leasehold export}, and then writes them in the order of their keys. */
final class Export implements Closeable {

    private static final Duration PAGE_TIMEOUT = Duration.ofMinutes(2);

    private final Console console;
    private final SortedLines records;
    private final SortedLines unreadable;
    private long lowestTerm = 1;

    /** How many records the file has, and how many more it only names. */
    record Counts(long exported, long unreadable) {}

    /** Sorts in that directory. */
    Export(Console console, Path directory) {
        this.console = console;
        this.records = new SortedLines(directory);
        this.unreadable = new SortedLines(directory);
    }

    void read(LeaseClient client) throws InterruptedException {
        try (Progress progress = new Progress(console, "read")) {
            client.admin().scan("", PAGE_TIMEOUT, (page, damaged) -> {
                page.forEach(record ->
                        records.add(record.key(), new String(RecordCodec.encode(record), StandardCharsets.UTF_8)));
                for (InvalidLeaseRecordException damage : damaged) {
                    progress.clear();
                    add(damage);
                }
                progress.add(page.size());
            });
        }
        try {
            // must follow the scan: it has to cover the keys that were forgotten meanwhile
            lowestTerm =
                    client.inspect(LeaseAdmin.CLEANUP).map(LeaseRecord::term).orElse(1L);
        } catch (InvalidLeaseRecordException e) {
            unreadable.add(e.key(), ExportFormat.unreadableLine(RecordView.of(e)));
        }
    }

    private void add(InvalidLeaseRecordException damage) {
        console.tell(String.valueOf(damage.getMessage()), Map.of("error", "InvalidLeaseRecord", "key", damage.key()));
        unreadable.add(damage.key(), ExportFormat.unreadableLine(RecordView.of(damage)));
    }

    /** Only a complete file gets the name. */
    Counts write(Path file) throws IOException {
        Path draft = file.resolveSibling("leasehold-" + LeaseId.random() + ".part");
        try {
            Counts counts;
            try (FileChannel channel =
                    FileChannel.open(draft, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
                Writer out = new BufferedWriter(Channels.newWriter(channel, StandardCharsets.UTF_8));
                counts = write(out);
                out.flush();
                channel.force(true);
            }
            Path unused = Files.move(draft, file);
            return counts;
        } finally {
            Files.deleteIfExists(draft);
        }
    }

    private Counts write(Writer out) throws IOException {
        ExportFormat format = new ExportFormat();
        out.append(ExportFormat.firstLine()).append('\n');
        copy(records.sorted(), format, out);
        long exported = format.lines();
        copy(unreadable.sorted(), format, out);
        out.append(format.lastLine(lowestTerm)).append('\n');
        return new Counts(exported, format.lines() - exported);
    }

    private static void copy(Iterator<String> lines, ExportFormat format, Writer out) throws IOException {
        while (lines.hasNext()) {
            String line = lines.next();
            format.add(line);
            out.append(line).append('\n');
        }
    }

    @Override
    public void close() throws IOException {
        try (unreadable) {
            records.close();
        }
    }
}
