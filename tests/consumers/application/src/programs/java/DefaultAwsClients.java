import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;
import software.amazon.awssdk.auth.credentials.WebIdentityTokenFileCredentialsProvider;
import software.amazon.awssdk.core.SdkClient;
import software.amazon.awssdk.services.sso.SsoClient;
import software.amazon.awssdk.services.ssooidc.SsoOidcClient;

/** Uses clients of the AWS SDK that look for an HTTP client by themselves, against an imitation on loopback. Its arguments are further clients' classes. */
@NullMarked
public final class DefaultAwsClients {

    private static final String OF_STS = """
            <AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>
            <AccessKeyId>from-sts</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken>
            <Expiration>2100-01-01T00:00:00Z</Expiration></Credentials>
            <AssumedRoleUser><Arn>arn:aws:sts::123456789012:assumed-role/shop/s</Arn></AssumedRoleUser>
            </AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>""";

    private static final String OF_SSO = "{\"roleCredentials\": {\"accessKeyId\": \"from-sso\"}}";

    public static void main(String[] clients) throws Exception {
        HttpServer aws = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        aws.createContext("/", exchange -> answer(exchange, OF_STS));
        aws.createContext("/federation", exchange -> answer(exchange, OF_SSO));
        aws.start();
        System.setProperty("aws.endpointUrl", "http://127.0.0.1:" + aws.getAddress().getPort());
        try (var webIdentity = WebIdentityTokenFileCredentialsProvider.builder()
                        .roleArn("arn:aws:iam::123456789012:role/shop")
                        .webIdentityTokenFile(Files.writeString(Path.of("token"), "t").toAbsolutePath())
                        .build();
                SsoClient sso = SsoClient.create();
                SsoOidcClient _ = SsoOidcClient.create()) {
            System.out.println("web identity: " + webIdentity.resolveCredentials().accessKeyId());
            var role = sso.getRoleCredentials(request -> request.accountId("1").roleName("shop").accessToken("t"));
            System.out.println("sso: " + role.roleCredentials().accessKeyId());
            for (String name : clients) {
                try (SdkClient client = (SdkClient) Class.forName(name).getMethod("create").invoke(null)) {
                    System.out.println("created: " + client.serviceName());
                }
            }
        } finally {
            aws.stop(0);
        }
    }

    private static void answer(HttpExchange exchange, String text) throws IOException {
        try (exchange) {
            exchange.getRequestBody().readAllBytes();
            byte[] body = text.getBytes(StandardCharsets.UTF_8);
            exchange.sendResponseHeaders(200, body.length);
            exchange.getResponseBody().write(body);
        }
    }
}
