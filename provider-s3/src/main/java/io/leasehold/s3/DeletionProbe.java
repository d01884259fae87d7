package io.leasehold.s3;

import io.leasehold.LeaseUnavailableException;
import io.leasehold.internal.text.SharedPhrases;
import io.leasehold.recordstore.RecordStore.Version;
import io.leasehold.recordstore.spi.RequestRunner;
import io.leasehold.spi.Deadline;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** Finds out whether records can be deleted without loss. It uses an empty object with a random name, because other clients may probe at the same time. */
record DeletionProbe(S3RecordStore store, RequestRunner<S3Client> requests, String folder, Deadline deadline) {

    /** Well-formed, and not the hash of an empty object. */
    private static final Version ANOTHER = new Version('"' + "0".repeat(32) + '"');

    private static final Optional<String> NO_CREATION =
            Optional.of("the server refuses to create an object after its deletion");

    /** Returns why records must stay, or nothing. After a transient error it begins again with another object. */
    Optional<String> obstacle() throws Exception {
        try {
            return requests.send(
                    deadline.left(),
                    S3Errors::isTransientAtOpening,
                    (s3, left) -> obstacle(s3, folder + "conditions-" + UUID.randomUUID()));
        } catch (LeaseUnavailableException e) {
            if (e.getCause() instanceof S3Exception answer && S3Errors.isLasting(answer)) {
                return Optional.of(String.valueOf(e.getMessage()));
            }
            throw e;
        } catch (S3Exception e) {
            if (S3Errors.isNotImplemented(e)) {
                return Optional.of("the server does not implement " + SharedPhrases.NO_CONDITIONAL_DELETES);
            }
            throw e;
        }
    }

    private Optional<String> obstacle(S3Client s3, String object) {
        boolean unused =
                delete(s3, object, ANOTHER); // comes first, so that a client without the right leaves no object
        Optional<Version> created = put(s3, object, Version.ABSENT);
        if (created.isEmpty()) {
            return NO_CREATION;
        }
        if (delete(s3, object, ANOTHER)) {
            return Optional.of("the server ignores " + SharedPhrases.NO_CONDITIONAL_DELETES
                    + ", so it could delete a lease that is held");
        }
        if (!delete(s3, object, created.get())) {
            return Optional.of("the server refuses a deletion although its condition If-Match is met");
        }
        Optional<Version> revived = put(s3, object, created.get());
        if (revived.isPresent()) {
            unused = delete(s3, object, revived.get());
            return Optional.of(
                    "the server ignores the condition If-Match of writes to a deleted object, so a late write could bring a record back");
        }
        Optional<Version> again = put(s3, object, Version.ABSENT); // a delete marker must count as no object
        if (again.isEmpty()) {
            return NO_CREATION;
        }
        unused = delete(s3, object, again.get());
        return Optional.empty();
    }

    private Optional<Version> put(S3Client s3, String object, Version expected) {
        return store.put(s3, object, expected, "", timeLeft());
    }

    private boolean delete(S3Client s3, String object, Version expected) {
        return store.remove(s3, object, expected, timeLeft());
    }

    /** The SDK refuses a timeout of zero. */
    private Duration timeLeft() {
        return deadline.left().plusMillis(1);
    }
}
