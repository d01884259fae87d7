package io.leasehold.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasehold.servers.RedisLauncher;
import io.lettuce.core.RedisClient;
import io.lettuce.core.api.sync.RedisCommands;
import java.nio.file.Path;
import java.util.List;

final class RedisStore extends EntryStore implements LossyStore {

    private final String uri = "redis://127.0.0.1:" + port;

    RedisStore(Path work) {
        super(work);
    }

    @Override
    public String start() {
        return run(new RedisLauncher(work));
    }

    @Override
    public String startLossy() {
        return start();
    }

    @Override
    public void restart() {
        restartServer();
    }

    @Override
    List<Entry> read() {
        try (RedisClient client = RedisClient.create(uri)) {
            RedisCommands<String, String> redis = client.connect().sync();
            return redis.keys("*").stream()
                    .map(name -> redis.type(name).equals("hash")
                            ? Entry.of(name, redis.hgetall(name))
                            : Entry.of(name, redis.get(name).getBytes(UTF_8)))
                    .toList();
        }
    }

    @Override
    void clear() {
        try (RedisClient client = RedisClient.create(uri)) {
            client.connect().sync().flushall();
        }
    }

    @Override
    void write(List<Entry> entries) {
        try (RedisClient client = RedisClient.create(uri)) {
            RedisCommands<String, String> redis = client.connect().sync();
            for (Entry entry : entries) {
                if (entry.fields() == null) {
                    redis.set(entry.name(), entry.text());
                } else {
                    redis.hset(entry.name(), entry.fields());
                }
            }
        }
    }
}
