package io.leasehold.examples.wallet;

import static org.awaitility.Awaitility.await;

import io.leasehold.examples.springboot.Instance;
import io.leasehold.tck.ServerProcess;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Three processes of the {@link DrilledWallet}, numbered from 0. A successor has the number and the port of the process that it replaces. */
final class Fleet implements AutoCloseable {

    static final int SIZE = 3;

    private final List<Integer> ports =
            Stream.generate(ServerProcess::freePort).distinct().limit(SIZE).toList();
    private final Instance[] running = new Instance[SIZE];
    private final List<Instance> all = new ArrayList<>();
    private final IntFunction<List<String>> settings;

    Fleet(IntFunction<List<String>> settings) {
        this.settings = settings;
    }

    static IntStream numbers() {
        return IntStream.range(0, SIZE);
    }

    /** Starts these instances at once, and returns when they serve requests. */
    void start(int... numbers) throws IOException {
        for (int number : numbers) {
            List<String> arguments = new ArrayList<>(settings.apply(number));
            arguments.add("--leasehold.holder=" + number + "/" + all.size());
            arguments.add("--server.address=127.0.0.1");
            arguments.add("--server.port=" + ports.get(number));
            running[number] = Instance.start(DrilledWallet.class, arguments.toArray(String[]::new));
            all.add(running[number]);
        }
        for (int number : numbers) {
            running[number].awaitText(DrilledWallet.READY);
        }
    }

    static int numberOf(String holder) {
        return Integer.parseInt(holder.substring(0, holder.indexOf('/')));
    }

    Instance get(int number) {
        return running[number];
    }

    String url(int number) {
        return "http://127.0.0.1:" + ports.get(number);
    }

    /** Returns when the instance has obeyed. */
    void order(int number, String line) throws IOException {
        Instance instance = running[number];
        long before = instance.count("obeyed " + line);
        instance.say(line);
        await(line).atMost(WalletDrill.PATIENCE).until(() -> instance.count("obeyed " + line) > before);
    }

    /** What all processes have printed, also those that have ended. */
    Stream<String> lines() {
        return all.stream().flatMap(instance -> instance.lines().stream());
    }

    Stream<String> linesOfStarts() {
        return all.stream()
                .flatMap(instance -> instance.lines().stream().takeWhile(line -> !line.equals(DrilledWallet.READY)));
    }

    @Override
    public void close() {
        all.forEach(Instance::close);
    }
}
