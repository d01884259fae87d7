import io.etcd.jetcd.Client;
import io.leasehold.ProviderOpener;
import io.leasehold.etcd.EtcdLeases;

/** The application passes its own jetcd client. */
public final class OwnJetcd {
    public static ProviderOpener at(String uri) {
        return EtcdLeases.using(Client.builder()
                .endpoints(uri.replace("etcd:", "http:"))
                .waitForReady(false)
                .build());
    }
}
