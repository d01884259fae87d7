package io.leasehold.azure.blob;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.leasehold.manifest.ManifestStore;
import io.leasehold.tck.FaultProxy;
import io.leasehold.tck.ManifestStoreTck;
import java.nio.file.Path;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** The TCK for manifests on Azurite. */
@Tag("servers")
@Tag("slow")
class AzureBlobManifestStoreTest extends ManifestStoreTck {

    @TempDir
    private static Path directory;

    private static Azurite azurite;

    private final String name = UUID.randomUUID() + "/MANIFEST";
    private final FaultProxy proxy = azurite.newProxy();

    @BeforeAll
    static void start() {
        azurite = Azurite.start(directory);
    }

    @AfterAll
    static void stop() {
        azurite.close();
    }

    @AfterEach
    void closeProxy() {
        proxy.close();
    }

    @Override
    protected ManifestStore open() {
        return AzureBlobManifestStore.open(azurite.uri("test/" + name, proxy));
    }

    @Override
    protected boolean loseNextAnswer() {
        var unused = proxy.drop(
                FaultProxy.Direction.TO_CLIENT, answer -> new String(answer, ISO_8859_1).startsWith("HTTP/1.1 201"));
        return true;
    }

    @Override
    protected boolean silence() {
        proxy.cut();
        return true;
    }
}
