package io.leasehold.compatibility;

import io.leasehold.tck.ServerProcess.Readiness;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.RetryNTimes;
import org.apache.zookeeper.ZKUtil;
import org.apache.zookeeper.server.ZooKeeperServerMain;

final class ZooKeeperStore extends EntryStore {

    ZooKeeperStore(Path work) {
        super(work);
    }

    @Override
    public String start() throws IOException {
        Path configuration = Files.writeString(work.resolve("zoo.cfg"), """
                tickTime=2000
                dataDir=./data
                forceSync=no
                admin.enableServer=false
                clientPortAddress=127.0.0.1
                clientPort=%d
                """.formatted(port));
        run(server(
                Readiness.prints("ZooKeeper audit is disabled"), // the last line of its start
                Build.TODAY.java(
                        "-Dorg.slf4j.simpleLogger.defaultLogLevel=info",
                        ZooKeeperServerMain.class.getName(),
                        configuration.toString())));
        return "zookeeper://127.0.0.1:" + port;
    }

    private CuratorFramework connect() throws InterruptedException {
        CuratorFramework client = CuratorFrameworkFactory.newClient("127.0.0.1:" + port, new RetryNTimes(0, 0));
        client.start();
        client.blockUntilConnected();
        return client;
    }

    @Override
    List<Entry> read() throws Exception {
        List<Entry> entries = new ArrayList<>();
        try (CuratorFramework client = connect()) {
            for (String path : ZKUtil.listSubTreeBFS(client.getZookeeperClient().getZooKeeper(), "/")) {
                if (!path.equals("/") && !path.startsWith("/zookeeper")) {
                    entries.add(Entry.of(path, client.getData().forPath(path)));
                }
            }
        }
        return entries;
    }

    @Override
    void clear() throws Exception {
        try (CuratorFramework client = connect()) {
            for (String root : client.getChildren().forPath("/")) {
                if (!root.equals("zookeeper")) {
                    ZKUtil.deleteRecursive(client.getZookeeperClient().getZooKeeper(), "/" + root);
                }
            }
        }
    }

    @Override
    void write(List<Entry> entries) throws Exception {
        try (CuratorFramework client = connect()) {
            for (Entry entry : entries) {
                client.create().forPath(entry.name(), entry.value());
            }
        }
    }
}
