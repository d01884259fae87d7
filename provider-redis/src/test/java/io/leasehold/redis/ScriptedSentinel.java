package io.leasehold.redis;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Names the master and the epoch that a test chooses for each search. Real sentinels cannot be made to disagree at a chosen moment. */
final class ScriptedSentinel implements AutoCloseable {

    record Master(int port, long epoch) {}

    /** The sentinel accepts the connection, and answers nothing. */
    static final Master SILENCE = new Master(0, 0);

    /** The sentinel ends the connection at once. */
    static final Master HANG_UP = new Master(0, -1);

    private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final AtomicInteger searches = new AtomicInteger();
    private final AtomicInteger open = new AtomicInteger();
    private volatile Supplier<Master> script = () -> SILENCE;
    private volatile Duration delay = Duration.ZERO;

    ScriptedSentinel() throws IOException {
        new Thread(this::accept, "scripted-sentinel").start();
    }

    static String uriOf(ScriptedSentinel... sentinels) {
        return Stream.of(sentinels)
                .map(sentinel -> "127.0.0.1:" + sentinel.listener.getLocalPort())
                .collect(Collectors.joining(",", "redis-sentinel://", "/main?namespace=tck&connect-timeout=2m"));
    }

    void names(Master master) {
        script = () -> master;
    }

    /** The next search gets the first answer, and all later ones the second. */
    void namesOnce(Master first, Master later) {
        AtomicInteger asked = new AtomicInteger();
        script = () -> asked.getAndIncrement() == 0 ? first : later;
    }

    void answersAfter(Duration time) {
        delay = time;
    }

    /** How many have got their answer assigned. */
    int searches() {
        return searches.get();
    }

    int openConnections() {
        return open.get();
    }

    private void accept() {
        try {
            while (true) {
                Socket client = listener.accept();
                Master master = script.get();
                open.incrementAndGet();
                searches.incrementAndGet();
                new Thread(() -> serve(client, master), "scripted-sentinel").start();
            }
        } catch (IOException closed) {
            // the test is over
        }
    }

    private void serve(Socket client, Master master) {
        try (client) {
            Thread.sleep(delay.toMillis());
            BufferedReader in = new BufferedReader(new InputStreamReader(client.getInputStream(), UTF_8));
            for (String count = in.readLine(); count != null && !master.equals(HANG_UP); count = in.readLine()) {
                List<String> words = new ArrayList<>();
                for (int i = Integer.parseInt(count.substring(1)); i > 0; i--) {
                    in.readLine();
                    words.add(in.readLine());
                }
                if (!master.equals(SILENCE)) {
                    String command = String.join(" ", words).toLowerCase(Locale.ROOT);
                    client.getOutputStream().write(answer(command, master).getBytes(UTF_8));
                }
            }
        } catch (IOException | InterruptedException hungUp) {
            // the search is over
        } finally {
            open.decrementAndGet();
        }
    }

    private static String answer(String command, Master master) {
        if (command.startsWith("hello")) {
            return "-ERR unknown command 'HELLO'\r\n";
        } else if (command.startsWith("sentinel master")) {
            return pair("config-epoch", Long.toString(master.epoch()));
        }
        return command.startsWith("sentinel") ? pair("127.0.0.1", Integer.toString(master.port())) : "+OK\r\n";
    }

    private static String pair(String first, String second) {
        return Stream.of(first, second)
                .map(text -> "$" + text.length() + "\r\n" + text + "\r\n")
                .collect(Collectors.joining("", "*2\r\n", ""));
    }

    @Override
    public void close() throws IOException {
        listener.close();
    }
}
