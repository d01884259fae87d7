package io.leasehold.mongodb;

import com.mongodb.ErrorCategory;
import com.mongodb.MongoException;
import com.mongodb.MongoWriteException;
import com.mongodb.ReadConcern;
import com.mongodb.ReadPreference;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.FindOneAndUpdateOptions;
import com.mongodb.client.model.Projections;
import com.mongodb.client.model.Updates;
import io.leasehold.Fence;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.fencing.Claim;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.ToLongFunction;
import org.bson.BsonDocument;
import org.bson.BsonDocumentWrapper;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.bson.Document;
import org.bson.conversions.Bson;

/**
 * The documents of a collection, as one holder reads and writes them without transactions. Get it from {@link MongoFencingGate#documents}.
 *
 * <p>{@link #claim} reads a document, and stores the fence in its field {@value Claim#FIELD} in the same step. Each write is then one request, which applies
 * only while that field is unchanged. All use the primary and the write concern {@code majority}, whatever the collection says, and block. They throw:
 *
 * <ul>
 *   <li>{@link io.leasehold.StaleTokenException} if a newer holder has claimed the document. Nothing was written.
 *   <li>{@link LeaseUnavailableException} if the document is missing or not claimed. Nothing was written.
 *   <li>{@link LeaseOutcomeUnknownException} if the write may have been applied. The driver's own retry never applies it twice.
 *   <li>The driver's exception for all else, such as a violated index. Your data are unchanged.
 * </ul>
 *
 * <p>No transaction may write these documents: {@link MongoFencingGate#write} neither checks nor raises their claims.
 *
 * <p>Deleting a document deletes its fence, and so does replacing it without this class. Thread-safe, but the threads of one holder do not exclude each other.
 */
public final class FencedDocuments<T> {

    private static final int MAX_TRIES = 5;

    /** The codes with which a server rejects a write for what it says, or for what it would make of the document. */
    private static final Set<Integer> REJECTIONS = Set.of(
            2, // BadValue
            9, // FailedToParse
            13, // Unauthorized
            14, // TypeMismatch
            15, // Overflow
            20, // IllegalOperation
            28, // PathNotViable
            40, // ConflictingUpdateOperators
            52, // DollarPrefixedFieldName
            53, // InvalidIdField
            55, // InvalidDBRef
            56, // EmptyFieldName
            57, // DottedFieldName
            61, // ShardKeyNotFound
            MongoErrors.IMMUTABLE_FIELD,
            72, // InvalidOptions
            MongoErrors.VALIDATION_FAILED,
            166, // CommandNotSupportedOnView
            171, // CannotIndexParallelArrays
            201, // CannotBuildIndexKeys
            10_334, // BSONObjectTooLarge
            16_755, // no valid geometry
            17_419, // too large after the update
            MongoErrors.DUPLICATE_KEY);

    private final MongoCollection<T> collection;
    private final MongoCollection<BsonDocument> raw;
    private final Claim claim;

    FencedDocuments(MongoCollection<T> data, Fence fence) {
        this.collection = data.withReadPreference(ReadPreference.primary())
                .withReadConcern(ReadConcern.LOCAL)
                .withWriteConcern(GateCollection.DURABLE);
        this.raw = collection.withDocumentClass(BsonDocument.class);
        this.claim = new Claim(fence);
    }

    /**
     * Reads a document, and refuses older holders from then on. You may repeat it.
     *
     * @param id the {@code _id} as it is stored, such as an {@code ObjectId}, and no filter
     * @return the document without its fence. If it is missing, nothing is claimed, and you may pass it to {@link #insertNew}
     */
    public Optional<T> claim(Object id) {
        Bson isClaimable = Filters.or(
                Filters.exists(Claim.FIELD, false),
                Filters.eq(Claim.FIELD, claim.text()),
                Filters.and(Filters.gt(Claim.FIELD, claim.from()), Filters.lt(Claim.FIELD, claim.below())));
        for (int tries = 0; tries < MAX_TRIES; tries++) {
            T claimed = collection.findOneAndUpdate(
                    Filters.and(byId(id), isClaimable),
                    Updates.set(Claim.FIELD, claim.text()),
                    new FindOneAndUpdateOptions().projection(Projections.exclude(Claim.FIELD)));
            Optional<BsonDocument> found = claimed == null ? find(id) : Optional.empty();
            if (found.isEmpty()) {
                return Optional.ofNullable(claimed);
            }
            found.flatMap(FencedDocuments::claimIn)
                    .ifPresent(claim::requireNotOvertaken); // else it was inserted just now
        }
        throw new LeaseUnavailableException("the document " + id + " has changed during each try to claim it");
    }

    /**
     * Inserts a document that {@link #claim} has not found, and claims it.
     *
     * @throws MongoWriteException with the category {@code DUPLICATE_KEY} if one with its id exists. An older holder may have inserted it just now: claim it,
     *     and start from what that returns
     * @throws IllegalArgumentException if it has no {@code _id}
     */
    public void insertNew(T document) {
        BsonDocument fenced = withClaim(document);
        BsonValue id = fenced.get("_id");
        if (id == null) {
            throw new IllegalArgumentException("a fenced document needs an _id");
        }
        try {
            boolean unused = send(() -> raw.insertOne(fenced).wasAcknowledged());
        } catch (MongoWriteException e) {
            if (e.getError().getCategory() != ErrorCategory.DUPLICATE_KEY) {
                throw e;
            }
            claimIn(find(id).orElseThrow(() -> e)).ifPresent(claim::requireNotOvertaken);
            throw e;
        }
    }

    /** Updates a claimed document. */
    public void update(Object id, Bson update) {
        requireApplied(update(id, Filters.empty(), update));
    }

    /**
     * Updates a claimed document if it meets a condition of yours.
     *
     * @return false if only that condition has failed. Nothing was written then, and nothing else tells you
     */
    public boolean update(Object id, Bson condition, Bson update) {
        if (update.toBsonDocument(BsonDocument.class, raw.getCodecRegistry()).values().stream()
                .anyMatch(fields -> fields.isDocument() && fields.asDocument().containsKey(Claim.FIELD))) {
            throw Claim.changeRefused();
        }
        return write(
                id, own -> raw.updateOne(Filters.and(own, condition), update).getMatchedCount());
    }

    /** Replaces a claimed document, and keeps its fence. */
    public void replace(Object id, T document) {
        requireApplied(write(id, own -> raw.replaceOne(own, withClaim(document)).getMatchedCount()));
    }

    /** Deletes a claimed document with its fence. An older holder can then insert it again, so mark it as deleted instead if that would do harm. */
    public void delete(Object id) {
        requireApplied(write(id, own -> raw.deleteOne(own).getDeletedCount()));
    }

    private boolean write(Object id, ToLongFunction<Bson> request) {
        Bson own = Filters.and(byId(id), Filters.eq(Claim.FIELD, claim.text()));
        boolean isApplied = send(() -> request.applyAsLong(own) > 0);
        if (!isApplied) {
            claim.requireOwn(find(id).flatMap(FencedDocuments::claimIn));
        }
        return isApplied;
    }

    /** Another thread has claimed the document only after the write. */
    private void requireApplied(boolean isApplied) {
        if (!isApplied) {
            claim.requireOwn(Optional.empty());
        }
    }

    /** Any other error may be that of the driver's second try, or that of a router which has lost the answer of a shard. */
    private static boolean send(BooleanSupplier write) {
        try {
            return write.getAsBoolean();
        } catch (MongoException e) {
            if (e instanceof MongoWriteException && REJECTIONS.contains(e.getCode())) {
                throw e;
            }
            throw new LeaseOutcomeUnknownException("the write may have been applied: " + e.getMessage(), e);
        }
    }

    private Optional<BsonDocument> find(Object id) {
        return Optional.ofNullable(
                raw.find(byId(id)).projection(Projections.include(Claim.FIELD)).first());
    }

    private static Optional<String> claimIn(BsonDocument document) {
        return Optional.ofNullable(document.get(Claim.FIELD))
                .map(value -> value.isString() ? value.asString().getValue() : value.toString());
    }

    private BsonDocument withClaim(T document) {
        BsonDocument copy = new BsonDocument();
        copy.putAll(BsonDocumentWrapper.asBsonDocument(document, collection.getCodecRegistry()));
        return copy.append(Claim.FIELD, new BsonString(claim.text()));
    }

    private static Bson byId(Object id) {
        if (Objects.requireNonNull(id, "id is null") instanceof Bson && !(id instanceof Map)) {
            throw new IllegalArgumentException(id + " is a filter; pass the _id of the document");
        }
        return Filters.eq(new Document("$eq", id));
    }
}
