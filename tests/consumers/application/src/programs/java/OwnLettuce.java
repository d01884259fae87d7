import io.leasehold.ProviderOpener;
import io.leasehold.redis.RedisLeases;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;

/** The application passes its own Lettuce client. */
public final class OwnLettuce {
    public static ProviderOpener at(String uri) {
        RedisClient client = RedisClient.create();
        client.setOptions(ClientOptions.builder()
                .disconnectedBehavior(ClientOptions.DisconnectedBehavior.REJECT_COMMANDS)
                .build());
        return RedisLeases.using(client, RedisURI.create(uri));
    }
}
