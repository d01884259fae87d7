import io.etcd.jetcd.Client;
import io.etcd.jetcd.lease.LeaseKeepAliveResponse;
import io.etcd.jetcd.support.Observers;
import io.leasehold.ProviderOpener;
import io.leasehold.etcd.EtcdLeases;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** The application also keeps a lease of etcd alive with its jetcd client. That starts Vert.x, which nothing else does. */
public final class OwnJetcdLease {
    public static ProviderOpener at(String uri) throws Exception {
        Client client = Client.builder().endpoints(uri.replace("etcd:", "http:")).build();
        CompletableFuture<LeaseKeepAliveResponse> alive = new CompletableFuture<>();
        long id = client.getLeaseClient().grant(30).get(60, TimeUnit.SECONDS).getID();
        client.getLeaseClient().keepAlive(id, Observers.observer(alive::complete));
        alive.get(60, TimeUnit.SECONDS);
        return EtcdLeases.using(client);
    }
}
