package io.leasehold.dynamodb;

import io.leasehold.LeaseRecord;
import java.util.Optional;
import software.amazon.awssdk.services.dynamodb.model.MultiRegionConsistency;
import software.amazon.awssdk.services.dynamodb.model.TableDescription;

/**
 * Tells the grants of the other regions of a strongly consistent global table from those in a copy. Each replica has an id of its own, so another
 * id in a record is no sign of a restore here. Nor can this table come from one: a restore makes a table of one region, and only an empty table
 * can become a strongly consistent global one.
 *
 * <p>Grants still name the replica's id, so a table that is restored from this one finds them foreign. Somebody may also copy items into a global
 * table. For that case each item names the table of its last grant.
 *
 * @param arn empty if the service does not tell it
 * @param id the {@code TableId} in this region
 */
record Replica(String arn, String id) {

    /** The attribute with the ARN and the id of the table, and a space between them. */
    static final String ORIGIN = "leaseholdOrigin";

    static Optional<Replica> of(TableDescription table) {
        return table.multiRegionConsistency() == MultiRegionConsistency.STRONG && table.tableId() != null
                ? Optional.of(new Replica(table.tableArn() == null ? "" : table.tableArn(), table.tableId()))
                : Optional.empty();
    }

    /** Returns what to write beside a record. A record of a copy keeps the origin that it has. */
    Optional<String> originOf(LeaseRecord record) {
        return record.incarnation().equals(id) && !arn.isEmpty() ? Optional.of(arn + " " + id) : Optional.empty();
    }

    /** Returns the record as one of this replica, unless its origin shows that it was copied. */
    LeaseRecord adopt(LeaseRecord record, Optional<String> origin) {
        String writer = record.incarnation();
        if (writer.isEmpty() || writer.equals(id)) {
            return record;
        }
        boolean isCopy = origin.filter(text -> text.endsWith(" " + writer)) // a stored origin may be out of date
                .map(text -> text.substring(0, text.lastIndexOf(' ')))
                .filter(other -> !isOtherRegion(other))
                .isPresent();
        return isCopy ? record : record.toBuilder().incarnation(id).build();
    }

    /** Replicas share account and name, and a region has only one of them. */
    private boolean isOtherRegion(String otherArn) {
        return !otherArn.equals(arn) && withoutRegion(otherArn).equals(withoutRegion(arn));
    }

    private static String withoutRegion(String arn) {
        return arn.replaceFirst(":dynamodb:[^:]*:", ":dynamodb::");
    }
}
