package io.leasehold.s3;

import io.leasehold.servers.MinioLauncher;
import io.leasehold.servers.RunningServer;
import io.leasehold.tck.ServerProcess;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.function.UnaryOperator;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;

/** MinIO with a bucket {@code test}. Of several writes with one condition, it applies one. */
record S3Server(ServerProcess process, int port) implements AutoCloseable {

    static S3Server start(Path directory) throws IOException {
        RunningServer server = new MinioLauncher(directory, "test").start();
        return new S3Server(server.process(), server.port());
    }

    /** The bucket, through this port. */
    static String uri(int port) {
        return "s3://test?endpoint=" + endpoint(port);
    }

    private static String endpoint(int port) {
        return "http://127.0.0.1:" + port;
    }

    S3Client client() {
        return S3Client.builder()
                .endpointOverride(URI.create(endpoint(port)))
                .forcePathStyle(true)
                .build();
    }

    /** As another program would. */
    void rewrite(String object, UnaryOperator<String> change) {
        try (S3Client client = client()) {
            String before = client.getObjectAsBytes(get -> get.bucket("test").key(object))
                    .asUtf8String();
            client.putObject(put -> put.bucket("test").key(object), RequestBody.fromString(change.apply(before)));
        }
    }

    @Override
    public void close() {
        process.close();
    }
}
