package io.leasehold.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.InvalidLeaseRecordException;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class EtcdValueTest {

    private static final String KEY = "key";

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }

    @Test
    void theChecksumAddsFourBytesToTheRecord() {
        assertThat(Value.of(bytes("123456789"))).isEqualTo(bytes("123456789\u00e3\u0006\u0092\u0083"));
        assertThat(Value.read(KEY, Value.of(bytes("123456789")))).isEqualTo(bytes("123456789"));
    }

    @Test
    void aValueOfAnEarlierVersionIsRead() {
        assertThat(Value.read(KEY, bytes("leasehold-etcd 1 crc32c=e3069283\n123456789")))
                .isEqualTo(bytes("123456789"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "{}",
                "{\"somebody\": \"else's\"}",
                "leasehold-etcd 1 crc32c=",
                "leasehold-etcd 1 crc32c=e3069284\n123456789",
                "leasehold-etcd 1 crc32c=e3069283\n12345678",
                "12345678\u00e3\u0006\u0092\u0083"
            })
    void r13_4_anythingElseIsNamed(String value) {
        assertThatThrownBy(() -> Value.read(KEY, bytes(value)))
                .isInstanceOf(InvalidLeaseRecordException.class)
                .hasMessageContaining("value in etcd")
                .hasMessageContaining("checksum");
    }
}
