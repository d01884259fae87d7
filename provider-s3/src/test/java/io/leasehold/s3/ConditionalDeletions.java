package io.leasehold.s3;

import java.util.function.Supplier;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.DelegatingS3Client;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.DeleteObjectRequest;
import software.amazon.awssdk.services.s3.model.DeleteObjectResponse;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;
import software.amazon.awssdk.services.s3.model.PutObjectResponse;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** Adds to MinIO the conditions that Amazon documents: of a deletion and, if wanted, of a write to an object that is missing. */
final class ConditionalDeletions extends DelegatingS3Client {

    private final boolean checksWrites;

    ConditionalDeletions(S3Client minio, boolean checksWrites) {
        super(minio);
        this.checksWrites = checksWrites;
    }

    @Override
    public DeleteObjectResponse deleteObject(DeleteObjectRequest delete) {
        return ifMatches(delete.bucket(), delete.key(), delete.ifMatch(), () -> super.deleteObject(delete));
    }

    @Override
    public PutObjectResponse putObject(PutObjectRequest put, RequestBody body) {
        return checksWrites && put.ifMatch() != null
                ? ifMatches(put.bucket(), put.key(), put.ifMatch(), () -> super.putObject(put, body))
                : super.putObject(put, body);
    }

    private synchronized <T> T ifMatches(String bucket, String object, String eTag, Supplier<T> request) {
        String found;
        try {
            found = headObject(head -> head.bucket(bucket).key(object)).eTag();
        } catch (NoSuchKeyException e) {
            throw NoSuchKeyException.builder()
                    .statusCode(404)
                    .awsErrorDetails(
                            AwsErrorDetails.builder().errorCode("NoSuchKey").build())
                    .build();
        }
        if (eTag != null && !eTag.equals(found)) {
            throw S3Exception.builder().statusCode(412).build();
        }
        return request.get();
    }
}
