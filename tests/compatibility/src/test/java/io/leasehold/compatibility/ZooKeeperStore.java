package io.leasehold.compatibility;

import io.leasehold.servers.ZooKeeperLauncher;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.RetryNTimes;
import org.apache.zookeeper.ZKUtil;

final class ZooKeeperStore extends EntryStore {

    ZooKeeperStore(Path work) {
        super(work);
    }

    @Override
    public String start() {
        return run(new ZooKeeperLauncher(work).options("tickTime=2000", "minSessionTimeout=4000", "forceSync=no"));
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
