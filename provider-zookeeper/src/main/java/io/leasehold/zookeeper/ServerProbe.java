package io.leasehold.zookeeper;

import io.leasehold.spi.DaemonThreads;
import io.leasehold.spi.Deadline;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.apache.zookeeper.client.ConnectStringParser;
import org.apache.zookeeper.client.ZKClientConfig;
import org.apache.zookeeper.common.ClientX509Util;
import org.apache.zookeeper.common.X509Exception.SSLContextException;

/**
 * Finds out why no server has taken a client that opens: ZooKeeper's client only logs the reason. It sends each server {@code srvr}, the one
 * four-letter command that servers allow by default.
 */
final class ServerProbe {

    /** For all servers together. The caller's time is over already. */
    private static final Duration LONGEST = Duration.ofSeconds(2);

    private static final int LONGEST_ANSWER = 4_096;

    private ServerProbe() {}

    /** Returns a reason for each server. */
    static String ask(String servers, ZKClientConfig configuration) throws InterruptedException {
        Deadline deadline = Connection.deadline(LONGEST);
        List<InetSocketAddress> addresses = new ConnectStringParser(servers).getServerAddresses();
        List<CompletableFuture<String>> answers = addresses.stream()
                .map(server -> CompletableFuture.supplyAsync(
                        () -> stateOf(server, configuration),
                        probe -> DaemonThreads.start("leasehold-zookeeper-probe", probe)))
                .toList();
        List<String> reasons = new ArrayList<>();
        for (int i = 0; i < addresses.size(); i++) {
            String server =
                    addresses.get(i).getHostString() + ":" + addresses.get(i).getPort();
            try {
                reasons.add(server + " " + deadline.await(answers.get(i)));
            } catch (CompletionException e) {
                reasons.add(server + " does not answer");
            }
        }
        return String.join("; ", reasons);
    }

    private static String stateOf(InetSocketAddress server, ZKClientConfig configuration) {
        int millis = Math.toIntExact(LONGEST.toMillis());
        try (Socket plain = new Socket()) {
            plain.connect(new InetSocketAddress(server.getHostString(), server.getPort()), millis);
            plain.setSoTimeout(millis);
            return meaningOf(answerOf(plain, server, configuration));
        } catch (IOException | SSLContextException e) {
            return "fails with " + e;
        }
    }

    /** Empty if the server closes the connection. */
    private static String answerOf(Socket plain, InetSocketAddress server, ZKClientConfig configuration)
            throws IOException, SSLContextException {
        Socket socket =
                configuration.getBoolean(ZKClientConfig.SECURE_CLIENT) ? encrypt(plain, server, configuration) : plain;
        try {
            socket.getOutputStream().write("srvr".getBytes(StandardCharsets.US_ASCII));
            return new String(socket.getInputStream().readNBytes(LONGEST_ANSWER), StandardCharsets.US_ASCII);
        } catch (SocketException e) {
            return ""; // a server that refuses our certificate may close before we have read why
        }
    }

    private static Socket encrypt(Socket plain, InetSocketAddress server, ZKClientConfig configuration)
            throws IOException, SSLContextException {
        try (ClientX509Util tls = new ClientX509Util()) {
            SSLSocket socket = (SSLSocket) tls.createSSLContext(configuration)
                    .getSocketFactory()
                    .createSocket(plain, server.getHostString(), server.getPort(), true);
            if (configuration.getBoolean(tls.getSslHostnameVerificationEnabledProperty(), true)) {
                SSLParameters parameters = socket.getSSLParameters();
                parameters.setEndpointIdentificationAlgorithm("HTTPS");
                socket.setSSLParameters(parameters);
            }
            return socket;
        }
    }

    private static String meaningOf(String answer) {
        if (answer.contains("Mode: read-only")) {
            return "is read-only, because it has no quorum";
        }
        if (answer.contains("not currently serving")) {
            return "serves no requests: it is starting, or has no quorum";
        }
        if (answer.contains("Mode: ")) {
            return "is running, but has given this client no session in time";
        }
        return answer.contains("whitelist")
                ? "does not tell its state"
                : "closes the connection; check the port, 'tls' and 'tls-cert', and the server's maxClientCnxns";
    }
}
