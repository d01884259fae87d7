package io.leasehold.compatibility;

import java.nio.file.Path;
import java.util.List;

/** A store of the test's own, whose content is saved and loaded byte for byte, without any code of Leasehold. */
interface Store extends AutoCloseable {

    List<String> NAMES = List.of(
            "file",
            "raft",
            "h2",
            "postgresql",
            "mariadb",
            "redis",
            "etcd",
            "zookeeper",
            "dynamodb",
            "s3",
            "kubernetes",
            "mongodb",
            "azure-blob");

    /** Starts it empty, and gives its URI. */
    String start() throws Exception;

    /** Starts it with what {@link #save} wrote, and gives its URI. A further call replaces the content, and keeps the server if it can. */
    String startWith(Path saved) throws Exception;

    /** Makes a snapshot, if the store has them, so that older writes are in it and later ones only in the log. */
    default void checkpoint() throws Exception {}

    /** Writes the content to a directory. The store is not used afterwards. */
    void save(Path saved) throws Exception;

    @Override
    void close();

    /**
     * Makes the store of that name.
     *
     * @param work an empty directory
     * @param build runs the store if it is our own
     */
    static Store named(String name, Path work, Build build) {
        return switch (name) {
            case "file" -> new FileStore(work);
            case "raft" -> new RaftStore(work, build);
            case "h2" -> new H2Store();
            case "postgresql" -> new SqlServerStore(SqlServerStore.Kind.POSTGRES, work);
            case "mariadb" -> new SqlServerStore(SqlServerStore.Kind.MARIADB, work);
            case "redis" -> new RedisStore(work);
            case "etcd" -> new EtcdStore(work);
            case "zookeeper" -> new ZooKeeperStore(work);
            case "dynamodb" -> new DynamoDbStore(work);
            case "s3" -> new S3Store(work);
            case "kubernetes" -> new KubernetesStore(work);
            case "mongodb" -> new MongoStore(work);
            case "azure-blob" -> new AzureBlobStore(work);
            default -> throw new IllegalArgumentException("there is no store " + name);
        };
    }
}
