package io.leasehold.cli.admin;

import io.leasehold.LeaseClient;
import io.leasehold.TextFile;
import io.leasehold.cli.base.ExitCode;
import io.leasehold.cli.base.ProviderCommand;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code leasehold export}: writes the records of all keys to a file. */
@Command(
        name = "export",
        header = "Write the records of all keys to FILE, as a backup or for another store.",
        description = """
                Applications can go on while this command runs. FILE has one record per line, in the format of \
                docs/RECORD.md. It contains keys and holders, but no credentials. Its last line shows that it is \
                complete. The command never overwrites a file.

                If records are damaged, the command names them, writes all others, and exits with 65.""",
        footer = "  leasehold export leases.jsonl")
public final class ExportCommand extends ProviderCommand {

    @Parameters(paramLabel = "FILE", description = "A file that does not exist yet.")
    private Path file = Path.of("");

    @Override
    public Integer call() throws InterruptedException {
        if (Files.exists(file)) {
            throw new IllegalArgumentException(file + " exists; an export never overwrites a file");
        }
        Path directory = file.toAbsolutePath().getParent();
        if (directory == null || !Files.isDirectory(directory)) {
            throw new IllegalArgumentException("there is no directory for " + file + "; create it first");
        }
        if (!Files.isWritable(directory)) {
            throw new IllegalArgumentException("cannot write " + file + ": permission denied");
        }
        Export.Counts counts;
        try (Export export = new Export(console, directory)) {
            try (LeaseClient client = open()) {
                export.read(client);
            }
            counts = export.write(file);
        } catch (IOException e) {
            return notWritten(e);
        } catch (UncheckedIOException e) {
            return notWritten(Objects.requireNonNull(e.getCause()));
        }
        if (counts.unreadable() == 0) {
            print("exported " + KeyCount.text(counts.exported()), Map.of("exported", counts.exported()));
            return ExitCode.OK;
        }
        print(
                "exported " + KeyCount.text(counts.exported()) + "; " + counts.unreadable() + " more could not be read",
                counts);
        return ExitCode.INVALID_RECORD;
    }

    private int notWritten(IOException cause) {
        console.tell(
                file + " could not be written: " + TextFile.reason(cause),
                Map.of("error", "OutputFailed", "exitCode", ExitCode.OUTPUT_FAILED));
        return ExitCode.OUTPUT_FAILED;
    }
}
