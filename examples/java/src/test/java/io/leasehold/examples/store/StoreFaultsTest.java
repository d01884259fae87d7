package io.leasehold.examples.store;

import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** The faults, with data and leases in local files. */
@Tag("slow")
@EnabledOnOs(OS.LINUX)
class StoreFaultsTest extends StoreFaults {

    @Override
    String data() {
        return directory.toString();
    }

    @Override
    String leases() {
        return "file:" + directory.resolve("leases");
    }

    @Override
    Duration ttl() {
        return Duration.ofSeconds(2);
    }
}
