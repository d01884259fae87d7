import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.dynamodb.DynamoDbLeases;
import java.net.URI;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.hc.client5.http.ConnectTimeoutException;
import org.apache.hc.core5.http.NoHttpResponseException;
import org.jspecify.annotations.NullMarked;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;
import software.amazon.awssdk.services.dynamodb.model.GetItemRequest;

/** Locks over the application's own Apache client. Two reads fail with errors of the original library, which the provider has to repeat. */
@NullMarked
public final class OwnApacheClient implements ExecutionInterceptor {

    private final AtomicInteger failuresLeft = new AtomicInteger();

    public static void main(String[] arguments) throws Exception {
        String uri = arguments[0];
        LeaseClient.open(uri).close(); // creates the table
        OwnApacheClient faults = new OwnApacheClient();
        try (DynamoDbClient client = DynamoDbClient.builder()
                        .endpointOverride(URI.create(uri.replaceFirst(".*endpoint=([^&]*).*", "$1")))
                        .httpClientBuilder(Apache5HttpClient.builder())
                        .overrideConfiguration(settings -> settings.addExecutionInterceptor(faults))
                        .build();
                LeaseClient leases = LeaseClient.builder().provider(DynamoDbLeases.using(client, "leases")).open()) {
            leases.acquire(LeaseSpec.of("own-apache"), Duration.ofSeconds(60)).close();
            faults.failuresLeft.set(2);
            leases.inspect("own-apache");
            System.out.println("read, with failures left: " + faults.failuresLeft);
        }
    }

    @Override
    public void beforeTransmission(Context.BeforeTransmission context, ExecutionAttributes attributes) {
        int left = context.request() instanceof GetItemRequest ? failuresLeft.getAndUpdate(count -> Math.max(0, count - 1)) : 0;
        if (left > 0) {
            throw SdkClientException.create("planted", left == 2 ? new ConnectTimeoutException("planted") : new NoHttpResponseException("planted"));
        }
    }
}
