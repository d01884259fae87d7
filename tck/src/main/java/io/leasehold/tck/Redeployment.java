package io.leasehold.tck;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.Watch;
import io.leasehold.tck.internal.harness.OtherProcess;
import java.io.File;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.sql.Driver;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** Deploys an application that uses leases again and again, as an application server does: each time in a new class loader. */
public final class Redeployment {

    private static final int DEPLOYMENTS = 3;

    /** The JDK keeps the last class loader with records until the next one comes. */
    private static final int KEPT_BY_THE_JDK = 1;

    private static final Duration SOON = Duration.ofSeconds(60);

    private Redeployment() {}

    /** Fails if ended applications that used this provider stay in memory. Blocks for seconds; uses another JVM. */
    public static void requireUnloaded(String uri) {
        requireUnloaded(uri, Map.of());
    }

    /** The same in a server with these system properties, for a driver that can be unloaded only with an option. */
    public static void requireUnloaded(String uri, Map<String, String> serverProperties) {
        List<String> arguments = new ArrayList<>(List.of(uri));
        serverProperties.forEach((name, value) -> arguments.addAll(List.of(name, value)));
        try (OtherProcess server = OtherProcess.start(Redeployment.class, arguments.toArray(String[]::new))) {
            assertThat(Integer.parseInt(server.answer()))
                    .as("class loaders of %s ended applications that are still in memory", DEPLOYMENTS)
                    .isLessThanOrEqualTo(KEPT_BY_THE_JDK);
        }
    }

    /** Prints how many ended applications stay in memory. Takes the provider's URI, then names and values of system properties. */
    public static void main(String[] arguments) throws ReflectiveOperationException, IOException {
        for (int i = 1; i + 1 < arguments.length; i += 2) {
            System.setProperty(arguments[i], arguments[i + 1]);
        }
        // As in Tomcat, DriverManager has searched for drivers before any application is there.
        Thread.currentThread().setContextClassLoader(ClassLoader.getPlatformClassLoader());
        var unused = DriverManager.getDrivers();
        List<WeakReference<ClassLoader>> ended = new ArrayList<>();
        for (int i = 0; i < DEPLOYMENTS; i++) {
            ended.add(deploy(arguments[0]));
        }
        KitTime.real().passUntil(SOON, () -> left(ended) <= KEPT_BY_THE_JDK);
        OtherProcess.reply(System.out, Long.toString(left(ended)));
    }

    private static long left(List<WeakReference<ClassLoader>> ended) {
        System.gc();
        return ended.stream().filter(loader -> loader.get() != null).count();
    }

    private static WeakReference<ClassLoader> deploy(String uri) throws ReflectiveOperationException, IOException {
        List<URL> classPath = new ArrayList<>();
        for (String part : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            classPath.add(Path.of(part).toUri().toURL());
        }
        Thread thread = Thread.currentThread();
        ClassLoader before = thread.getContextClassLoader();
        try (URLClassLoader loader =
                new URLClassLoader(classPath.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
            thread.setContextClassLoader(loader);
            loader.loadClass(Application.class.getName())
                    .getMethod("run", String.class)
                    .invoke(null, uri);
            return new WeakReference<>(loader);
        } finally {
            thread.setContextClassLoader(before);
        }
    }

    /** What is deployed. */
    public static final class Application {

        private Application() {}

        /** Holds a lease for a moment, and watches and lists its key. */
        public static void run(String uri) throws InterruptedException {
            try (LeaseClient leases = LeaseClient.open(uri);
                    Lease lease = leases.acquire(LeaseSpec.of("redeployed"), SOON)) {
                CountDownLatch isFree = new CountDownLatch(1);
                Watch watch = leases.watch("redeployed", record -> {
                    if (!record.namesLease()) {
                        isFree.countDown();
                    }
                });
                listIfSupported(leases);
                lease.release();
                boolean unused = isFree.await(SOON.toSeconds(), TimeUnit.SECONDS);
                watch.close();
            }
            deregisterDrivers();
        }

        private static void listIfSupported(LeaseClient leases) throws InterruptedException {
            try {
                var unused = leases.admin().list("redeployed", SOON);
            } catch (UnsupportedOperationException e) {
                // a provider need not have an admin
            }
        }

        /** Tomcat does this for each application that it stops. */
        private static void deregisterDrivers() {
            try {
                for (Driver driver : DriverManager.drivers().toList()) {
                    DriverManager.deregisterDriver(driver);
                }
            } catch (SQLException e) {
                throw new IllegalStateException(e);
            }
        }
    }
}
