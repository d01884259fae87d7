import java.net.URI;
import java.util.concurrent.TimeUnit;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;

/** The application asks DynamoDB over the SDK's Netty client, which our dependencies must not break. */
public final class OwnAws {
    public static void ask(String uri) throws Exception {
        try (DynamoDbAsyncClient client = DynamoDbAsyncClient.builder()
                .endpointOverride(URI.create(uri.replaceFirst(".*endpoint=([^&]*).*", "$1")))
                .build()) {
            client.listTables().get(60, TimeUnit.SECONDS);
        }
    }
}
