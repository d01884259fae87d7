package io.leasehold.mongodb;

import com.mongodb.connection.ClusterConnectionMode;
import com.mongodb.connection.ClusterDescription;
import io.leasehold.Capability;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.internal.text.SharedPhrases;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.bson.Document;

/**
 * What kind of MongoDB a client has reached, and what follows for the promises.
 *
 * @param members those of a replica set that hold data and are not hidden
 * @param isDirect whether the client knows only one server, and does not look for others
 * @param imitation the name of a service that only speaks MongoDB's protocol
 */
record Deployment(Kind kind, int members, int arbiters, boolean isDirect, Optional<String> imitation) {

    private static final Map<String, String> IMITATIONS = Map.of(
            ".cosmos.azure.", "Azure Cosmos DB",
            ".documents.azure.", "Azure Cosmos DB",
            ".docdb.amazonaws.", "Amazon DocumentDB",
            ".docdb-elastic.amazonaws.", "Amazon DocumentDB");

    enum Kind {
        STANDALONE,
        REPLICA_SET,
        SHARDED
    }

    /** Asks the primary. */
    static Deployment of(Commands commands, Duration timeout) {
        Document hello = commands.sendToPrimary(new Document("hello", 1), timeout);
        if (!hello.getBoolean("isWritablePrimary", false)) {
            throw new LeaseUnavailableException(
                    "this member of MongoDB is not the primary; name all members or the replicaSet, without directConnection");
        }
        ClusterDescription cluster = commands.cluster();
        return new Deployment(
                kindOf(hello),
                count(hello, "hosts") + count(hello, "passives"),
                count(hello, "arbiters"),
                cluster.getConnectionMode() == ClusterConnectionMode.SINGLE,
                cluster.getServerDescriptions().stream()
                        .flatMap(server -> imitationAt(server.getAddress().getHost()))
                        .findFirst());
    }

    private static Kind kindOf(Document hello) {
        if (hello.containsKey("setName")) {
            return Kind.REPLICA_SET;
        }
        return "isdbgrid".equals(hello.get("msg")) ? Kind.SHARDED : Kind.STANDALONE;
    }

    private static int count(Document hello, String list) {
        return hello.getList(list, String.class, List.of()).size();
    }

    private static Stream<String> imitationAt(String host) {
        return IMITATIONS.entrySet().stream()
                .filter(domain -> host.contains(domain.getKey()))
                .map(Map.Entry::getValue);
    }

    /** The capabilities that such a deployment lacks, with the reasons. */
    Map<Capability, String> limits() {
        Map<Capability, String> limits = new EnumMap<>(Capability.class);
        if (kind != Kind.REPLICA_SET) {
            // A router holds each change back until all shards have logged a later one, which takes an idle one 10 s.
            limits.put(Capability.PUSH_WATCH, SharedPhrases.NO_CHANGE_STREAMS + " at once, so waiters poll");
        }
        if (kind != Kind.SHARDED && members < 2) {
            limits.put(Capability.SURVIVES_FAILOVER, "the server " + SharedPhrases.NO_REPLICA);
        }
        imitation.ifPresent(name -> {
            limits.put(Capability.PUSH_WATCH, SharedPhrases.NO_CHANGE_STREAMS + " at once, and " + name + " is none");
            limits.put(
                    Capability.SURVIVES_FAILOVER,
                    name + " does not follow the write concern; see provider-mongodb/README.md");
        });
        return limits;
    }

    List<String> advice() {
        List<String> advice = new ArrayList<>();
        if (members > 1 && 2 * (members - 1) <= members + arbiters && imitation.isEmpty()) {
            advice.add(
                    "the replica set has " + members + " members with data and " + arbiters
                            + " without (arbiters), so all leases end if one with data is down: use three members with data, and no arbiter");
        }
        if (members > 1 && isDirect) {
            advice.add(
                    "the client knows only one member, and cannot follow a failover: name all members or the replicaSet, without directConnection");
        }
        return advice;
    }
}
