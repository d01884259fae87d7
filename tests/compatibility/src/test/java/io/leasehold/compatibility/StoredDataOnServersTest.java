package io.leasehold.compatibility;

import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The samples of the other stores. Both classes mostly wait for leases to end, so they run side by side. */
@Tag("servers")
class StoredDataOnServersTest extends StoredDataChecks {

    static Stream<String> onOtherServers() {
        return Store.NAMES.stream().filter(name -> !IN_A_JVM.contains(name));
    }

    @ParameterizedTest
    @MethodSource
    void onOtherServers(String store, @TempDir Path server) throws Exception {
        openRecent(store, server);
    }

    @ParameterizedTest
    @MethodSource("onOtherServers")
    @Tag("slow")
    void ofEarlierReleases(String store, @TempDir Path server) throws Exception {
        openEarlier(store, server);
    }
}
