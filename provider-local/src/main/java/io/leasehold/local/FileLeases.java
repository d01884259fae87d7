package io.leasehold.local;

import io.leasehold.ProviderContext;
import io.leasehold.ProviderSettings;
import io.leasehold.spi.LinkageErrors;
import io.leasehold.spi.ProviderBuilder;
import io.leasehold.spi.WriteLeaseProvider;
import java.nio.file.Path;

/** Opens the provider of {@code file:}, for all processes of one host. {@link FileProviderFactory} has its limits. */
public final class FileLeases implements ProviderBuilder {

    private final ProviderSettings settings;

    private FileLeases(ProviderSettings settings) {
        this.settings = settings;
    }

    /**
     * Starts with a directory on a local file system. Opening creates it if it is missing.
     */
    public static FileLeases using(Path directory) {
        return new FileLeases(
                ProviderSettings.parse(directory.toAbsolutePath().toUri().toString()));
    }

    @Override
    public WriteLeaseProvider open(ProviderContext context) {
        return LinkageErrors.whileOpening(() -> new FileProviderFactory().create(settings, context));
    }
}
