package io.leasehold.azure.blob;

import io.leasehold.LeaseClock;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.manifest.ManifestStore;
import io.leasehold.spi.Deadline;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Finds what an operator should change, with no more rights than a client has.
 *
 * @param probe a blob that this provider has written
 */
record Advice(Container container, Blobs blobs, String probe, boolean createsContainer, LeaseClock clock) {

    private static final Duration NOTICE_OF_EXPIRY = Duration.ofDays(14);

    List<String> find(Duration timeout) throws InterruptedException {
        Deadline deadline = new Deadline(timeout, LeaseClock.system());
        List<String> advice = onSettings();
        try {
            blobs.properties(probe, timeout).ifPresent(blob -> advice.addAll(onBlobs(blob)));
            if (hasSoftDelete(deadline)) {
                advice.add(
                        "Soft delete is on, so each heartbeat leaves a hidden copy, which costs money and makes lists slow. Keep the leases in an account without soft delete for blobs.");
            }
        } catch (InterruptedException e) {
            throw e;
        } catch (Exception e) {
            advice.add("The account could not be examined: " + e.getMessage());
        }
        return advice;
    }

    /** Only the answer to a deletion tells this without a right for the whole account. False if this client may not delete. */
    private boolean hasSoftDelete(Deadline deadline) throws Exception {
        String blob = probe + "-of-deletions";
        try {
            Optional<String> version = blobs.put(blob, ManifestStore.ABSENT, new byte[0], deadline.left());
            if (version.isEmpty()) {
                version = blobs.properties(blob, deadline.left()).map(Answer::version);
            }
            return version.isPresent()
                    && blobs.deletion(blob, version.get(), deadline.left())
                            .filter(answer ->
                                    answer.header("x-ms-delete-type-permanent").equals("false"))
                            .isPresent();
        } catch (LeaseUnavailableException e) {
            return false;
        }
    }

    private List<String> onSettings() {
        List<String> advice = new ArrayList<>();
        if (createsContainer) {
            advice.add(
                    "Remove create=true now that the container exists. If it were deleted, a client would create it again, and tokens would repeat.");
        }
        if (container.endpoint().matches("http://(?!(localhost|127\\.0\\.0\\.1|\\[::1])[:/]).*")) {
            advice.add("The endpoint has no TLS. Use https.");
        }
        String expiry = container.sasExpiry().get();
        String soon =
                Instant.ofEpochMilli(clock.wallMillis()).plus(NOTICE_OF_EXPIRY).toString();
        if (!expiry.isEmpty() && expiry.compareTo(soon) < 0) { // as text, because a signature may have only a date
            advice.add("The shared access signature expires at " + expiry
                    + ". Renew it before then, or all leases are lost.");
        }
        return advice;
    }

    private static List<String> onBlobs(Answer blob) {
        List<String> advice = new ArrayList<>();
        if (blob.header("Server").startsWith("Azurite")) {
            advice.add(
                    "The server is the emulator Azurite, which loses its last writes in a crash. Use it only for tests.");
        }
        if (!blob.header("x-ms-version-id").isEmpty()) {
            advice.add(
                    "Blob versioning is on, so each heartbeat adds a version. Keep the leases in an account without versioning.");
        }
        String tier = blob.header("x-ms-access-tier");
        if (tier.matches("Cool|Cold|Archive")) {
            advice.add("Blobs of the folder are in the tier " + tier
                    + ", where requests cost more. Keep them in the tier Hot.");
        }
        return advice;
    }
}
