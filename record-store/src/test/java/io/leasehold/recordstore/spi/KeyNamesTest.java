package io.leasehold.recordstore.spi;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.leasehold.LeaseSpec;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class KeyNamesTest {

    private static final String LONGEST_TEXT = "\uff0f".repeat(170);

    @Test
    void mostNamesCanBeRead() {
        assertThat(KeyNames.of("orders/db-1")).isEqualTo("orders_2fdb-1");
    }

    /** 5,000 random keys of 1 to 512 bytes, the same at each run. */
    @Test
    void r13_1_noTwoKeysShareANameAndEachIsFoundAgain() {
        Random random = new Random(1);
        List<String> keys = IntStream.range(0, 5_000)
                .mapToObj(i -> random.ints(1 + random.nextInt(i % 10 == 0 ? 128 : 4), 0, 6)
                        .mapToObj(c -> List.of("a", "A", "_", "61", "\u00e9", "\ud83d\ude00")
                                .get(c))
                        .collect(Collectors.joining()))
                .distinct()
                .map(LeaseSpec::requireKey)
                .toList();
        List<String> names = keys.stream().map(KeyNames::of).toList();
        assertThat(names).doesNotHaveDuplicates().allMatch(name -> name.matches("[a-z0-9_-]{1,822}"));
        assertThat(KeyNames.keys(names, "")).isEqualTo(keys);
    }

    @Test
    void theLongestKeysHaveNamesOfTheirOwn() {
        List<String> keys = List.of(LONGEST_TEXT + "A", LONGEST_TEXT + "B", "A".repeat(512), "\u00e9".repeat(256));
        List<String> names = keys.stream().map(KeyNames::of).toList();
        assertThat(names)
                .doesNotHaveDuplicates()
                .allMatch(name -> name.length() <= KeyNames.MAX_LENGTH)
                .anyMatch(name -> name.length() == KeyNames.MAX_LENGTH);
        assertThat(KeyNames.keys(names, "")).isEqualTo(keys);
        assertThat(KeyNames.keys(names, "A")).containsExactly(keys.get(2));
    }

    @Test
    void otherDataBesideTheRecordsIsLeftOut() {
        List<String> names =
                List.of("a_2fb", "", "Upper", "a%2Fb", "_", "_zz", "_6", "_61", "__", "__zz", "__5", "a.b", "_ff");
        assertThat(KeyNames.keys(names, "")).containsExactly("a/b");
    }

    @Test
    void aHashedNameIsShortAndTellsSimilarKeysApart() {
        assertThat(KeyNames.hashed("orders/DB-1", 63)).isEqualTo("orders-db-1-97afe67d8ae1e27413072d6f8d9311dc");
        assertThat(KeyNames.hashed("orders/db-1", 63))
                .startsWith("orders-db-1-")
                .isNotEqualTo(KeyNames.hashed("orders/DB-1", 63));
        assertThat(KeyNames.hashed("\ud83d\ude00".repeat(100), 63)).matches("-{31}[0-9a-f]{32}");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> KeyNames.hashed("k", 32))
                .withMessageContaining("33");
    }
}
