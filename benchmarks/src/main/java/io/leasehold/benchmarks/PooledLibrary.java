package io.leasehold.benchmarks;

import io.leasehold.benchmarks.Figure.Role;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * A library in its fastest set-up, with each size of its connection pool that is tried. All of them share their keys on the server.
 *
 * @param usual makes the contender for a URI, with the usual pool
 * @param others the same with further sizes; empty if the library has no pool, or runs only with its defaults
 */
record PooledLibrary(Function<String, Contender> usual, List<Function<String, Contender>> others) {

    private static final int REDISSON_POOL = 64;
    private static final int MONGO_POOL = 100;

    /** Leasehold with its defaults, and then the others. */
    static List<PooledLibrary> on(String uri) {
        PooledLibrary ours = of(Contender::leasehold);
        return switch (Contender.scheme(uri)) {
            case "redis" -> List.of(ours, sized(Rivals::redissonSpinning, REDISSON_POOL, 128, 256, 512));
            case "mongodb" -> List.of(ours, sized(Rivals::shedLockOnMongo, MONGO_POOL, 25, 50, 200));
            case "etcd" -> List.of(ours, of(Rivals::jetcdReusingLeases));
            case "zookeeper" -> List.of(ours, of(Rivals::curator));
            case "jdbc" -> {
                PooledLibrary shedLock = onSql(Rivals::shedLockWithAutoCommit);
                PooledLibrary spring = onSql(Rivals::springIntegrationWithAutoCommit);
                yield uri.startsWith("jdbc:postgresql:")
                        ? List.of(ours, of(Contender::leaseholdOnDataSource), shedLock, spring)
                        : List.of(ours, shedLock, spring);
            }
            default -> throw new IllegalArgumentException("no libraries with pools are known for " + uri);
        };
    }

    static PooledLibrary of(Function<String, Contender> setUp) {
        return new PooledLibrary(setUp, List.of());
    }

    /** All pools of both libraries are open at one time, and the server allows 800 connections. */
    private static PooledLibrary onSql(BiFunction<String, Integer, Contender> setUp) {
        return sized(
                (uri, size) -> Contender.withDriverSetting(uri, tuned -> setUp.apply(tuned, size)),
                BareDrivers.SQL_POOL,
                40,
                80,
                160);
    }

    private static PooledLibrary sized(BiFunction<String, Integer, Contender> setUp, int usual, int... others) {
        return new PooledLibrary(
                named(setUp, usual, Role.USUAL),
                IntStream.of(others)
                        .mapToObj(size -> named(setUp, size, Role.RIVAL))
                        .toList());
    }

    private static Function<String, Contender> named(
            BiFunction<String, Integer, Contender> setUp, int size, Role role) {
        return uri -> {
            Contender contender = setUp.apply(uri, size);
            return contender.as(contender.name() + ", pool of " + size, role);
        };
    }
}
