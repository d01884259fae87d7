package io.leasehold.benchmarks;

import static java.util.Objects.requireNonNull;

import io.leasehold.ProviderSettings;
import io.leasehold.Tls;
import io.leasehold.benchmarks.Elector.Library;
import io.leasehold.benchmarks.Sampler.Sample;
import io.leasehold.tck.FaultProxy;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/**
 * Measures leader elections on an API server of Kubernetes. Each election has a leader and a standby. Several run at the same time, because they mostly
 * wait. A method that returns figures is one workload.
 */
record ElectorBenchmarks(Sampler sampler, Server server) {

    private static final int ELECTIONS = 5;
    private static final List<Library> BOTH = List.of(Library.values());

    /** Longer than both libraries' periods, so that events meet them in all phases. */
    private static final Duration SPREAD = Duration.ofSeconds(3);

    /** Requests of both candidates in a ttl, as the server counts them. */
    List<Figure> atRest() throws Exception {
        Map<String, Figure> figures = new LinkedHashMap<>();
        for (Library library : BOTH) {
            try (Elections elections = new Elections(List.of(library))) {
                long before = requests();
                long start = System.nanoTime();
                TimeUnit.SECONDS.sleep(sampler.pick(2, 6));
                double ttls = (System.nanoTime() - start) / (double) Elector.TTL.toNanos();
                double each = (requests() - before) / ttls / elections.all.size();
                sampler.add(
                        new Sample("leader and standby at rest", "requests per ttl", each),
                        library.title,
                        library.role,
                        figures);
            }
        }
        return List.copyOf(figures.values());
    }

    /** From the end of the leader's campaign, and then from the loss of the next leader's network, to the standby's callback. */
    List<Figure> changesOfLeader() throws Exception {
        Map<String, Figure> figures = new LinkedHashMap<>();
        try (Elections elections = new Elections(BOTH)) {
            if (!sampler.quick()) {
                elections.change("warm-up", election -> election.leader().end().run(), new LinkedHashMap<>());
            }
            elections.change(
                    "orderly hand-over", election -> election.leader().end().run(), figures);
            elections.change("takeover", election -> election.leader().proxy().cut(), figures);
        }
        return List.copyOf(figures.values());
    }

    private int port() {
        return URI.create(server.uri()).getPort();
    }

    /** Leaves out the PUTs with which the API server renews a Lease of its own. Neither library sends any. */
    private long requests() throws IOException, InterruptedException {
        HttpRequest metrics = HttpRequest.newBuilder(URI.create("https://127.0.0.1:" + port() + "/metrics"))
                .header(
                        "Authorization",
                        "Bearer "
                                + Files.readString(server.directory().resolve("token"))
                                        .strip())
                .build();
        return HttpClient.newBuilder()
                .sslContext(Tls.required(ProviderSettings.parse(server.uri())).context())
                .build()
                .send(metrics, BodyHandlers.ofString())
                .body()
                .lines()
                .filter(line -> line.startsWith("apiserver_request_total{") && line.contains("resource=\"leases\""))
                .filter(line -> !line.contains("verb=\"PUT\""))
                .mapToLong(line -> (long) Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
                .sum();
    }

    private record Candidate(FaultProxy proxy, Runnable end, CompletableFuture<Long> electedNanos) {}

    private record Election(Library library, String key, List<Candidate> candidates) {
        Candidate leader() {
            return candidates.get(candidates.size() - 2);
        }

        Candidate standby() {
            return candidates.get(candidates.size() - 1);
        }
    }

    private interface Change {
        void of(Election election);
    }

    /** Each candidate has a client and a proxy of its own. */
    private final class Elections implements AutoCloseable {
        private final List<Election> all = new ArrayList<>();
        private final List<Runnable> closers = new ArrayList<>();

        Elections(List<Library> libraries) throws Exception {
            for (int i = 0; i < sampler.pick(1, ELECTIONS); i++) {
                for (Library library : libraries) {
                    Election election = new Election(library, "bench-" + UUID.randomUUID(), new ArrayList<>());
                    all.add(election);
                    long unused = addCandidate(election).electedNanos().get();
                }
            }
            addStandbys();
        }

        private void addStandbys() throws Exception {
            for (Election election : all) {
                Candidate unused = addCandidate(election);
            }
            TimeUnit.MILLISECONDS.sleep(500); // until they wait
        }

        private Candidate addCandidate(Election election) throws IOException {
            FaultProxy proxy = FaultProxy.to(new InetSocketAddress(InetAddress.getLoopbackAddress(), port()));
            Elector elector = election.library().open(proxy.address().getPort(), server.directory());
            CompletableFuture<Long> elected = new CompletableFuture<>();
            Runnable end = elector.campaign(election.key(), () -> elected.complete(System.nanoTime()));
            closers.add(() -> {
                proxy.heal();
                end.run();
                elector.close();
                proxy.close();
            });
            election.candidates().add(new Candidate(proxy, end, elected));
            return election.standby();
        }

        void change(String work, Change change, Map<String, Figure> figures) throws Exception {
            if (all.get(0).standby().electedNanos().isDone()) {
                addStandbys();
            }
            Map<String, Long> began = new LinkedHashMap<>();
            for (Election election : all) {
                TimeUnit.NANOSECONDS.sleep(ThreadLocalRandom.current().nextLong(2 * SPREAD.toNanos() / all.size()));
                began.put(election.key(), System.nanoTime());
                change.of(election);
            }
            for (Election election : all) {
                long took = election.standby().electedNanos().get() - requireNonNull(began.get(election.key()));
                sampler.add(
                        new Sample(work, "ms", took / 1e6), election.library().title, election.library().role, figures);
            }
        }

        @Override
        public void close() {
            for (int i = closers.size() - 1; i >= 0; i--) { // standbys first
                closers.get(i).run();
            }
        }
    }
}
