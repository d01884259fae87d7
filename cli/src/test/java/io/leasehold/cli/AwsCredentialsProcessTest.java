package io.leasehold.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.leasehold.servers.FailureLogs;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The command gets its credentials through roles and SSO, from a mock of AWS on loopback. With {@code -Dleasehold.command=FILE} the test runs the
 * packaged command.
 */
@Tag("slow")
class AwsCredentialsProcessTest {

    private static final String ROLE = "arn:aws:iam::123456789012:role/leases";
    private static final String SESSION = "company";
    private static final String TABLE = """
            {"Table":{"TableStatus":"ACTIVE","TableId":"1","KeySchema":[{"AttributeName":"pk","KeyType":"HASH"}],
            "AttributeDefinitions":[{"AttributeName":"pk","AttributeType":"S"}]},
            "TimeToLiveDescription":{"TimeToLiveStatus":"DISABLED"}}""";

    @TempDir
    private Path home;

    private final Map<String, String> environment = new HashMap<>();

    /** The access keys with which requests to S3 and DynamoDB were signed. */
    private final Set<String> signers = ConcurrentHashMap.newKeySet();

    private HttpServer aws;

    @BeforeEach
    void start() throws IOException {
        aws = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        aws.createContext("/", this::answer);
        aws.start();
        environment.put("HOME", home.toString());
        environment.put("PATH", System.getenv("PATH"));
        environment.put("AWS_CONFIG_FILE", home.resolve("config").toString());
        environment.put(
                "AWS_SHARED_CREDENTIALS_FILE", home.resolve("credentials").toString());
        environment.put("AWS_EC2_METADATA_DISABLED", "true");
        environment.put("AWS_ENDPOINT_URL", endpoint());
        environment.put(
                "AWS_REGION", "eu-west-1"); // without one, the SDK asks Amazon's global STS, whatever the endpoint is
    }

    @AfterEach
    void stop() {
        aws.stop(0);
    }

    private String endpoint() {
        return "http://127.0.0.1:" + aws.getAddress().getPort();
    }

    @ParameterizedTest
    @ValueSource(strings = {"s3://leases", "dynamodb:leases"})
    void webIdentity(String provider) throws Exception {
        useWebIdentity("token-of-the-pod");
        requireSignedBy("WEB", provider);
    }

    @ParameterizedTest
    @ValueSource(strings = {"s3://leases", "dynamodb:leases"})
    void aRefusedWebIdentityIsNamed(String provider) throws Exception {
        useWebIdentity("another-token");
        assertThat(inspect(provider, 69))
                .contains("the role does not trust this token")
                .doesNotContain("another-token", "Profile: ");
        assertThat(signers).isEmpty();
    }

    private void useWebIdentity(String token) throws IOException {
        environment.put("AWS_ROLE_ARN", ROLE);
        environment.put(
                "AWS_WEB_IDENTITY_TOKEN_FILE",
                Files.writeString(home.resolve("token"), token).toString());
    }

    @ParameterizedTest
    @ValueSource(strings = {"s3://leases", "dynamodb:leases"})
    void aProfileThatAssumesARole(String provider) throws Exception {
        Files.writeString(home.resolve("config"), """
                [default]
                role_arn = %s
                source_profile = person
                [profile person]
                aws_access_key_id = PERSON
                aws_secret_access_key = secret
                """.formatted(ROLE));
        requireSignedBy("ROLE", provider);
    }

    /** The token of the login has expired, so the SDK renews it first. */
    @ParameterizedTest
    @ValueSource(strings = {"s3://leases", "dynamodb:leases"})
    void singleSignOn(String provider) throws Exception {
        useSingleSignOn();
        String name = HexFormat.of()
                .formatHex(MessageDigest.getInstance("SHA-1").digest(SESSION.getBytes(StandardCharsets.UTF_8)));
        Files.writeString(
                Files.createDirectories(home.resolve(".aws/sso/cache")).resolve(name + ".json"), """
                {"accessToken":"expired","expiresAt":"2001-01-01T00:00:00Z","refreshToken":"of-the-login",
                "startUrl":"start","clientId":"id","clientSecret":"secret","registrationExpiresAt":"2201-01-01T00:00:00Z"}""");
        requireSignedBy("SSO", provider);
    }

    @ParameterizedTest
    @ValueSource(strings = {"s3://leases", "dynamodb:leases"})
    void aMissingLoginIsNamed(String provider) throws Exception {
        useSingleSignOn();
        assertThat(inspect(provider, 69)).contains("aws sso login");
    }

    private void useSingleSignOn() throws IOException {
        Files.writeString(home.resolve("config"), """
                [default]
                sso_session = %1$s
                sso_account_id = 123456789012
                sso_role_name = leases
                [sso-session %1$s]
                sso_region = eu-west-1
                sso_start_url = %2$s/start
                """.formatted(SESSION, endpoint()));
    }

    private void requireSignedBy(String accessKey, String provider) throws Exception {
        assertThat(inspect(provider, 0)).contains("job");
        assertThat(signers).containsExactly(accessKey);
    }

    /** Returns what the command has printed. It inherits no variable, so it finds no real credentials. */
    private String inspect(String provider, int exitCode) throws IOException, InterruptedException {
        String packaged = System.getProperty("leasehold.command");
        List<String> line = new ArrayList<>(packaged == null ? RunningCommand.commandLine() : List.of(packaged));
        line.addAll(List.of("inspect", "--provider", provider + "?endpoint=" + endpoint(), "job"));
        Path output = FailureLogs.newLog("leasehold-inspect");
        ProcessBuilder builder =
                new ProcessBuilder(line).redirectErrorStream(true).redirectOutput(output.toFile());
        builder.environment().clear();
        builder.environment().putAll(environment);
        Process command = builder.start();
        try {
            assertThat(command.waitFor(1, TimeUnit.MINUTES)).isTrue();
            assertThat(command.exitValue()).as(Files.readString(output)).isEqualTo(exitCode);
            return Files.readString(output);
        } finally {
            command.destroyForcibly();
        }
    }

    private void answer(HttpExchange exchange) throws IOException {
        try (exchange) {
            String body = new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
            String path = exchange.getRequestURI().getPath();
            Headers headers = exchange.getRequestHeaders();
            String signer =
                    String.valueOf(headers.getFirst("Authorization")).replaceFirst(".*Credential=(\\w+)/.*", "$1");
            if (body.contains("WebIdentityToken=token-of-the-pod")) {
                send(exchange, 200, assumed("AssumeRoleWithWebIdentity", "WEB"));
            } else if (body.contains("Action=AssumeRole&") && signer.equals("PERSON")) {
                send(exchange, 200, assumed("AssumeRole", "ROLE"));
            } else if (body.contains("Action=")) {
                send(
                        exchange,
                        403,
                        "<ErrorResponse><Error><Code>AccessDenied</Code><Message>the role does not trust this token</Message></Error></ErrorResponse>");
            } else if (path.equals("/token") && body.contains("of-the-login")) {
                send(exchange, 200, "{\"accessToken\":\"renewed\",\"expiresIn\":3600}");
            } else if ("renewed".equals(headers.getFirst("x-amz-sso_bearer_token"))) {
                send(exchange, 200, """
                        {"roleCredentials":{"accessKeyId":"SSO","secretAccessKey":"secret","sessionToken":"session",
                        "expiration":7000000000000}}""");
            } else {
                signers.add(signer);
                answerAsAnEmptyStore(exchange);
            }
        }
    }

    private static String assumed(String action, String accessKey) {
        return """
                <%1$sResponse><%1$sResult><Credentials><AccessKeyId>%2$s</AccessKeyId><SecretAccessKey>secret</SecretAccessKey>
                <SessionToken>session</SessionToken><Expiration>2201-01-01T00:00:00Z</Expiration></Credentials>
                </%1$sResult></%1$sResponse>""".formatted(action, accessKey);
    }

    private static void answerAsAnEmptyStore(HttpExchange exchange) throws IOException {
        switch (exchange.getRequestMethod()) {
            case "POST" -> send(exchange, 200, TABLE);
            case "PUT" -> send(exchange, 412, "<Error><Code>PreconditionFailed</Code></Error>");
            default -> send(exchange, 404, "<Error><Code>NoSuchKey</Code></Error>");
        }
    }

    private static void send(HttpExchange exchange, int status, String body) throws IOException {
        exchange.sendResponseHeaders(status, 0);
        exchange.getResponseBody().write(body.getBytes(StandardCharsets.UTF_8));
    }
}
