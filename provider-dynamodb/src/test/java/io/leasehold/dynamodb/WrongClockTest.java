package io.leasehold.dynamodb;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseUnavailableException;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.time.Duration;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import software.amazon.awssdk.core.SdkGlobalTime;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;
import software.amazon.awssdk.utils.DateUtils;

/** A service whose clock differs from this machine's. It speaks HTTP itself, because the JDK's server overwrites the date of an answer. */
class WrongClockTest {

    private static final String TABLE = """
            {"Table":{"TableName":"leases","TableId":"1","TableStatus":"ACTIVE","KeySchema":[{"AttributeName":"pk","KeyType":"HASH"}],
            "AttributeDefinitions":[{"AttributeName":"pk","AttributeType":"S"}]}}""";

    private final AtomicInteger refusals = new AtomicInteger();
    private volatile int minutesAhead;
    private volatile boolean isSecretWrong;
    private volatile String reason = "Signature expired";
    private ServerSocket server;

    @BeforeEach
    void start() throws IOException {
        server = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
        new Thread(this::serve).start();
    }

    @AfterEach
    void stop() throws IOException {
        server.close();
        SdkGlobalTime.setGlobalTimeOffset(0); // new clients inherit a correction
    }

    @ParameterizedTest
    @CsvSource({"20, Signature expired", "-20, Signature not yet current", "20, other words"})
    void theClientOpens(int minutes, String message) throws InterruptedException {
        minutesAhead = minutes;
        reason = message;
        try (LeaseClient leases = open()) {
            assertThat(leases.inspect("job")).isEmpty();
        }
        assertThat(refusals).hasPositiveValue();
    }

    @Test
    void theApplicationsClientOutlastsAClockThatJumpsAndIsPutRight() throws InterruptedException {
        try (DynamoDbClient sdk = DynamoDbClient.builder()
                        .region(DynamoDbLocal.REGION)
                        .credentialsProvider(DynamoDbLocal.CREDENTIALS)
                        .endpointOverride(URI.create(endpoint()))
                        .build();
                LeaseClient leases = LeaseClient.builder()
                        .provider(DynamoDbLeases.using(sdk, "leases"))
                        .open()) {
            minutesAhead = 20;
            assertThat(leases.inspect("job")).isEmpty();
            minutesAhead = 0;
            assertThat(leases.inspect("job")).isEmpty();
        }
        assertThat(refusals).hasValue(2);
    }

    @Test
    void aWrongSecretIsNotTriedAgain() {
        isSecretWrong = true;
        reason = "The signature does not match";
        assertThatThrownBy(this::open)
                .isInstanceOf(LeaseUnavailableException.class)
                .hasMessageContaining("secret access key");
        assertThat(refusals).hasValue(1);
    }

    private LeaseClient open() {
        return LeaseClient.builder()
                .provider(DynamoDbLeases.using("leases")
                        .region(DynamoDbLocal.REGION.id())
                        .credentials(DynamoDbLocal.CREDENTIALS)
                        .endpoint(endpoint()))
                .open();
    }

    private String endpoint() {
        return "http://127.0.0.1:" + server.getLocalPort();
    }

    private void serve() {
        while (!server.isClosed()) {
            try (Socket socket = server.accept()) {
                BufferedReader in = new BufferedReader(new InputStreamReader(socket.getInputStream(), US_ASCII));
                Map<String, String> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
                in.lines()
                        .skip(1)
                        .takeWhile(line -> !line.isEmpty())
                        .map(line -> line.split(": ", 2))
                        .forEach(header -> headers.put(header[0], header[1]));
                long unused = in.skip(Long.parseLong(headers.get("Content-Length")));
                socket.getOutputStream().write(answer(headers).getBytes(US_ASCII));
            } catch (IOException e) {
                // the client has left, or the test has ended
            }
        }
    }

    private String answer(Map<String, String> headers) {
        ZonedDateTime now = ZonedDateTime.now(ZoneOffset.UTC).plusMinutes(minutesAhead);
        ZonedDateTime signed =
                ZonedDateTime.parse(headers.get("X-Amz-Date"), DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmssX"));
        String status = "200 OK";
        String body = headers.get("X-Amz-Target").endsWith("DescribeTable") ? TABLE : "{}";
        if (isSecretWrong || Duration.between(signed, now).abs().toMinutes() >= 15) {
            refusals.incrementAndGet();
            status = "400 Bad Request";
            body = "{\"__type\":\"InvalidSignatureException\",\"message\":\"" + reason + "\"}";
        }
        return "HTTP/1.1 " + status + "\r\nConnection: close\r\nDate: " + DateUtils.formatRfc822Date(now.toInstant())
                + "\r\nContent-Length: " + body.length() + "\r\n\r\n" + body;
    }
}
