package io.leasehold.kubernetes;

import java.net.URI;
import java.net.http.HttpClient;
import org.jspecify.annotations.Nullable;

/** An HTTP client whose thread and idle sockets end when it is closed, unless it is the application's. */
final class Client implements AutoCloseable {

    final HttpClient http;
    final HttpClient.Version version;

    /** The one that has answered this client. It stays, so that a failed connect of another client costs this one none of its connections. */
    volatile @Nullable URI address;

    private final boolean isOurs;

    private Client(HttpClient http, HttpClient.Version version, boolean isOurs) {
        this.http = http;
        this.version = version;
        this.isOurs = isOurs;
    }

    static Client ofApplication(HttpClient http) {
        return new Client(http, HttpClient.Version.HTTP_1_1, false);
    }

    /** Connects to nothing. */
    static Client build(HttpClient.Builder builder, HttpClient.Version version) {
        builder.executor(Runnable::run); // a body never blocks the selector thread
        return new Client(builder.build(), version, true);
    }

    @Override
    public void close() {
        if (isOurs) {
            http.shutdownNow();
        }
    }
}
