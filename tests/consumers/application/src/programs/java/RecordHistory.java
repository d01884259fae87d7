import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.history.Expectations;
import io.leasehold.history.FlightRecorder;
import io.leasehold.history.HistoryChecker;
import io.leasehold.history.LeaseHistory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Records one lease, reads the history back, and prints the checker's report. */
@NullMarked
public final class RecordHistory {
    public static void main(String[] arguments) throws Exception {
        FlightRecorder recorder = FlightRecorder.inDirectory(Path.of("history"));
        try (recorder;
                LeaseClient leases = LeaseClient.builder().uri("local:history").listener(recorder).open()) {
            leases.acquire(LeaseSpec.of("job"), Duration.ofSeconds(60)).close();
        }
        LeaseHistory history = LeaseHistory.read(List.of(recorder.file()));
        System.out.println(HistoryChecker.standard().check(history, Expectations.none()).text());
    }
}
