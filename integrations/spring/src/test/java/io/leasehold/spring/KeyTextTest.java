package io.leasehold.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.math.BigDecimal;
import java.nio.file.Path;
import java.time.Instant;
import java.time.LocalDate;
import java.time.YearMonth;
import java.time.temporal.ChronoUnit;
import java.util.Date;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.springframework.aop.framework.ProxyFactory;

class KeyTextTest {

    private static final LocalDate DAY = LocalDate.of(2026, 3, 1);

    private final Instance instance = Instance.of(UUID.randomUUID().toString(), Keys.class);
    private final Keys keys = instance.bean(Keys.class);

    static class Keys {
        @Leased("#{#value}")
        String of(Object value) {
            return CurrentLease.fence().key();
        }
    }

    static class Entity {}

    record Id(Object value) {}

    record Named(String name, Object hidden) {
        @Override
        public String toString() {
            return name;
        }
    }

    @AfterEach
    void close() {
        instance.close();
    }

    @Test
    void aValueWithATextOfItsOwnIsAKey() {
        assertThat(List.of(
                        DAY,
                        YearMonth.from(DAY),
                        Instant.EPOCH,
                        Path.of("in.csv"),
                        new Id(7),
                        new Id("a.B@cafe"),
                        Optional.of(7),
                        new Named("ann", new Object())))
                .map(keys::of)
                .containsExactly(
                        "2026-03-01",
                        "2026-03",
                        "1970-01-01T00:00:00Z",
                        "in.csv",
                        "Id[value=7]",
                        "Id[value=a.B@cafe]",
                        "7",
                        "ann");
    }

    @Test
    void setsAndMapsOfSuchValuesAreSorted() {
        List<LocalDate> days = List.of(DAY.plusDays(1), DAY);
        assertThat(keys.of(days)).isEqualTo(keys.of(days.toArray())).isEqualTo("2026-03-02,2026-03-01");
        assertThat(keys.of(new LinkedHashSet<>(days))).isEqualTo("2026-03-01,2026-03-02");
        assertThat(keys.of(Map.of("b", 2, "a", 1, "c", 3))).isEqualTo("a=1,b=2,c=3");
    }

    @Test
    void whatSpringConvertsKeepsItsText() {
        String log = Warnings.during(() -> assertThat(List.of(
                        ChronoUnit.DAYS,
                        List.of(2, 1),
                        new int[] {2, 1},
                        new LinkedHashSet<>(List.of(2, 1)),
                        new BigDecimal("1.50")))
                .map(keys::of)
                .containsExactly("DAYS", "2,1", "2,1", "2,1", "1.50"));
        assertThat(log).doesNotContain("can differ");
    }

    @Test
    void suchATextGetsOneWarningIfItDependsOnTheJvm() {
        Date date = new Date(0);
        assertThat(Warnings.during(
                        () -> assertThat(keys.of(date)).isEqualTo(keys.of(date)).isEqualTo(date.toString())))
                .containsOnlyOnce("depends on the JVM's time zone");
    }

    @Test
    void anyOtherTextThatDependsOnTheJvmIsRefused() {
        assertThat(List.of(
                        new Object(),
                        new ProxyFactory(new Entity()).getProxy(),
                        new Id(new byte[1]),
                        new Id(new Id(new Object())),
                        List.of(new Object()),
                        new Id(Set.of(1, 2)),
                        new Id(new Date(0)),
                        Map.of("a", new Object())))
                .allSatisfy(value -> assertThatThrownBy(() -> keys.of(value))
                        .isInstanceOf(IllegalArgumentException.class)
                        .hasMessageContaining("Keys.of can differ between instances"));
        assertThatThrownBy(() -> keys.of(Optional.empty())).hasMessageContaining("is null");
    }
}
