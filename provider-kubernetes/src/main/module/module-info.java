/** Keeps leases in the Lease objects of a Kubernetes cluster. */
module io.leasehold.kubernetes {
    requires transitive io.leasehold.recordstore;
    requires transitive java.net.http;
    requires org.slf4j;

    exports io.leasehold.kubernetes;

    provides io.leasehold.spi.WriteLeaseProviderFactory with
            io.leasehold.kubernetes.KubernetesProviderFactory;
}
