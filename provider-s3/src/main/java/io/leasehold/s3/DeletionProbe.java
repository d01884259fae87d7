package io.leasehold.s3;

import io.leasehold.LeaseUnavailableException;
import io.leasehold.recordstore.RecordStore.Version;
import io.leasehold.recordstore.spi.Retries;
import io.leasehold.spi.Causes;
import io.leasehold.spi.Deadline;
import java.util.Optional;
import java.util.UUID;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** Finds out whether records can be deleted without loss. It uses an empty object with a random name, because other clients may probe at the same time. */
record DeletionProbe(S3RecordStore store, String folder, Deadline deadline) {

    /** Well-formed, and not the hash of an empty object. */
    private static final Version ANOTHER = new Version('"' + "0".repeat(32) + '"');

    private static final Optional<String> NO_CREATION =
            Optional.of("the server refuses to create an object after its deletion");

    /** Returns why records must stay, or nothing. After a passing error it begins again with another object. */
    Optional<String> obstacle() throws InterruptedException {
        try {
            return Retries.within(
                    deadline.left(),
                    error -> S3Errors.isPassing(error) || Causes.isServerDown(error),
                    left -> obstacle(folder + "conditions-" + UUID.randomUUID()));
        } catch (LeaseUnavailableException e) {
            if (e.getCause() instanceof S3Exception answer && !S3Errors.isPassing(answer)) {
                return Optional.of(String.valueOf(e.getMessage()));
            }
            throw e;
        } catch (S3Exception e) {
            if (S3Errors.isNotImplemented(e)) {
                return Optional.of("the server does not implement the condition If-Match of deletions");
            }
            throw e;
        }
    }

    private Optional<String> obstacle(String object) throws InterruptedException {
        boolean unused = delete(object, ANOTHER); // comes first, so that a client without the right leaves no object
        Optional<Version> created = put(object, Version.ABSENT);
        if (created.isEmpty()) {
            return NO_CREATION;
        }
        if (delete(object, ANOTHER)) {
            return Optional.of(
                    "the server ignores the condition If-Match of deletions, so it could delete a lease that is held");
        }
        if (!delete(object, created.get())) {
            return Optional.of("the server refuses a deletion although its condition If-Match is met");
        }
        Optional<Version> revived = put(object, created.get());
        if (revived.isPresent()) {
            unused = delete(object, revived.get());
            return Optional.of(
                    "the server ignores the condition If-Match of writes to a deleted object, so a late write could bring a record back");
        }
        Optional<Version> again = put(object, Version.ABSENT); // a delete marker must count as no object
        if (again.isEmpty()) {
            return NO_CREATION;
        }
        unused = delete(object, again.get());
        return Optional.empty();
    }

    private Optional<Version> put(String object, Version expected) throws InterruptedException {
        return store.put(object, expected, "", S3Errors::isTurnedAway, deadline.left());
    }

    private boolean delete(String object, Version expected) throws InterruptedException {
        return store.remove(object, expected, deadline.left());
    }
}
