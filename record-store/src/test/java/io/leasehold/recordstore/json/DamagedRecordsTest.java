package io.leasehold.recordstore.json;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.LeaseRecord;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Seeded records, most of them damaged. {@code -Dleasehold.seed} chooses others. */
class DamagedRecordsTest {

    private static final long SEED = Long.getLong("leasehold.seed", 1);
    private static final int RECORDS = 2000;
    private static final String KEY = RecordCodecTest.KEY;
    private static final ObjectMapper MAPPER =
            new ObjectMapper().enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);
    private static final Pattern SCALAR = Pattern.compile("\"(?:[^\"\\\\]|\\\\.)*\"|-?\\d+");
    private static final List<String> VALUES = List.of(
            "null true false [] {} [{}] [1] [null] {\"a\":null} {\"a\":\"b\"} 0 -0 -1 1 2 1.0 1.5 1e3 -0.0 1e400 2147483648"
                    .concat(" 9007199254740992 9007199254740992.0 9223372036854775807 9223372036854775808")
                    .concat(" \"\" \"1\" \"01\" \"x\\n\" \"\\ud800\" \"\\u00e9\" \"schema\" \"queue\" \"attributes\"")
                    .split(" "));

    static byte[] next(Random random) {
        LeaseRecord full = RecordCodecTest.full();
        String text = switch (random.nextInt(4)) {
            case 0 -> new String(RecordCodec.encode(LeaseRecord.neverUsed(KEY)), UTF_8);
            case 1 ->
                "{\"database_key\":" + MAPPER.valueToTree(KEY) + ",\"holder_id\":\"h\",\"term\":3,\"generation\":8,"
                        + "\"acquired_at_ms\":1700000000000,\"expires_at_ms\":1700000060000}";
            default ->
                new String(
                        RecordCodec.encode(full.toBuilder()
                                .beat(random.nextLong(Long.MAX_VALUE))
                                .ttl(Duration.ofMillis(1 + random.nextInt(1_000_000)))
                                .build()),
                        UTF_8);
        };
        for (int changes = random.nextInt(3); changes > 0; changes--) {
            List<MatchResult> scalars = SCALAR.matcher(text).results().toList();
            MatchResult scalar = scalars.get(random.nextInt(scalars.size()));
            text = text.substring(0, scalar.start())
                    + VALUES.get(random.nextInt(VALUES.size()))
                    + text.substring(scalar.end());
        }
        byte[] bytes =
                (random.nextInt(20) == 0 ? text.substring(0, 1 + random.nextInt(text.length())) : text).getBytes(UTF_8);
        if (random.nextInt(10) == 0) {
            bytes[random.nextInt(bytes.length)] ^= (byte) (1 << random.nextInt(8));
        }
        return bytes;
    }

    @Test
    void eachTextGivesTheTreeOfAMapperOrIsRefusedAsByOne() throws Exception {
        Random random = new Random(SEED);
        for (int i = 0; i < RECORDS; i++) {
            String text = new String(next(random), UTF_8);
            assertThat(unlessRefused(() -> JsonTrees.toJson(read(text))))
                    .as("seed %d: %s", SEED, text)
                    .isEqualTo(unlessRefused(() -> MAPPER.readTree(text).toString()));
        }
    }

    private static Object read(String text) throws IOException {
        try (JsonParser parser = MAPPER.createParser(text)) {
            return JsonTrees.read(parser);
        }
    }

    private static Optional<String> unlessRefused(Callable<String> reading) throws Exception {
        try {
            return Optional.of(reading.call());
        } catch (JsonProcessingException e) {
            return Optional.empty();
        }
    }

    @Test
    void r13_4_eachRecordIsReadWholeOrRefusedByTheNameOfAField() {
        Random random = new Random(SEED);
        int refused = 0;
        for (int i = 0; i < RECORDS; i++) {
            byte[] bytes = next(random);
            String described = "seed " + SEED + ": " + new String(bytes, UTF_8);
            LeaseRecord record;
            try {
                record = RecordCodec.decode(KEY, bytes, Optional.of(Duration.ofMinutes(1)));
            } catch (InvalidLeaseRecordException e) {
                assertThat(e.field()).as(described).isNotEmpty();
                refused++;
                continue;
            }
            assertThat(RecordCodec.decode(KEY, RecordCodec.encode(record)))
                    .as(described)
                    .isEqualTo(record);
        }
        assertThat(refused).isBetween(RECORDS / 4, RECORDS * 3 / 4);
    }
}
