package io.leasehold.tck;

import io.leasehold.manifest.ManifestStore;

class InMemoryManifestStoreTest extends ManifestStoreTck {

    private final ManifestStore store = ManifestStore.inMemory();

    @Override
    protected ManifestStore open() {
        return store;
    }
}
