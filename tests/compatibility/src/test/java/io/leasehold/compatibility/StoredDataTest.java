package io.leasehold.compatibility;

import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The samples of the stores that need only a JVM. */
class StoredDataTest extends StoredDataChecks {

    static Stream<String> inAJvm() {
        return Store.NAMES.stream().filter(IN_A_JVM::contains);
    }

    @ParameterizedTest
    @MethodSource
    void inAJvm(String store, @TempDir Path server) throws Exception {
        openRecent(store, server);
    }

    @ParameterizedTest
    @MethodSource("inAJvm")
    @Tag("slow")
    void ofEarlierReleases(String store, @TempDir Path server) throws Exception {
        openEarlier(store, server);
    }
}
