package io.leasehold.internal.move;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.LeaseRecord;
import io.leasehold.ProviderSettings;
import io.leasehold.internal.AttributeSize;
import io.leasehold.internal.move.MoveRecord.Step;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@NullMarked
class StoreAddressTest {

    private static String addressOf(String uri) {
        return StoreAddress.of(ProviderSettings.parse(uri));
    }

    private static MoveRecord moveFrom(String address, Step step, Optional<MoveRecord> before) {
        return new MoveRecord("a".repeat(32), true, step, 999_999_999_999_999_999L, address, before);
    }

    @Test
    void theRecordKeepsTheHashThatReleasedClientsCompare() {
        String address = addressOf("dynamodb:leases?region=eu-west-1&namespace=shop");
        String hash = UUID.nameUUIDFromBytes("dynamodb:leases{namespace=shop}".getBytes(StandardCharsets.UTF_8))
                .toString();
        assertThat(moveFrom(address, Step.BOTH, Optional.empty()).attributes())
                .containsEntry("source", hash)
                .containsEntry("address", "dynamodb:leases (namespace shop) (region eu-west-1)");
        assertThat(StoreAddress.match(address, hash)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "redis://ann:hunter2@cache:6379?sentinel-password=hunter2",
                "jdbc:postgresql://db/shop?user=ann&password=hunter2",
                "jdbc:mysql://ann:hunter2@db/shop",
                "jdbc:h2:tcp://db/shop;PASSWORD=hunter2",
                "s3://bucket?endpoint=https://ann:hunter2%40minio",
                "azure-blob://account/leases?endpoint=https://gateway/?code=hunter2"
            })
    void anAddressHasNoSecret(String uri) {
        assertThat(addressOf(uri)).doesNotContain("hunter2");
    }

    @Test
    void theLargestRecordFitsAndComesBack() {
        String address = addressOf("file:///" + "\u20ac\ud83d\ude00".repeat(200) + "?namespace=shop");
        MoveRecord closed = new MoveRecord(
                "b".repeat(32), false, Step.SWITCHING, 999_999_999_999_999_999L, address, Optional.empty());
        MoveRecord move = moveFrom(address, Step.ABORTED, Optional.of(closed));

        assertThat(AttributeSize.of(move.attributes())).isLessThanOrEqualTo(AcquireRequest.MAX_ATTRIBUTE_BYTES);
        assertThat(MoveRecord.in(LeaseRecord.neverUsed(MoveRecord.KEY).toBuilder()
                        .attributes(move.attributes())
                        .build()))
                .contains(move);
        assertThat(address).endsWith("(namespace shop)");
    }
}
