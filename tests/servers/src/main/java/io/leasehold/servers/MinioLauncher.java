package io.leasehold.servers;

import io.leasehold.tck.ServerProcess.Readiness;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Starts MinIO with one bucket. Options are those of {@code minio server}. */
public final class MinioLauncher extends Launcher {

    /** The administrator's access key. */
    public static final String ACCESS_KEY = "local";

    /** The administrator's secret key. */
    public static final String SECRET_KEY = "localsecret";

    private final String bucket;

    /** Creates the bucket if it does not exist. */
    public MinioLauncher(Path directory, String bucket) {
        super(directory);
        this.bucket = bucket;
        environment.put("MINIO_ROOT_USER", ACCESS_KEY);
        environment.put("MINIO_ROOT_PASSWORD", SECRET_KEY);
        environment.put("MINIO_UPDATE", "off");
        environment.put("MINIO_BROWSER", "off");
    }

    @Override
    String name(int port) {
        return "minio";
    }

    @Override
    List<String> prepare(int port) {
        Directories.create(data().resolve(bucket)); // each directory is a bucket
        List<String> command = new ArrayList<>(List.of(
                Programs.find("minio", "build/install-servers provider-s3, and put target/conda/bin on the PATH"),
                "server",
                "--address=127.0.0.1:" + port));
        command.addAll(options);
        command.add(data().toString());
        return command;
    }

    @Override
    Readiness readiness(int port) {
        return Readiness.prints("API: ");
    }

    @Override
    String uri(int port) {
        return "s3://" + bucket + "?endpoint=http://127.0.0.1:" + port;
    }
}
