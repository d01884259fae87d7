package io.leasehold.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Programs that were written for the previous release keep working, or the changelog says what to change. */
class SurfaceTest {

    private static final Map<Surface, Set<String>> TODAY = new EnumMap<>(Surface.class);

    @BeforeAll
    static void listToday() throws Exception {
        for (Surface surface : Surface.values()) {
            TODAY.put(surface, surface.list());
        }
    }

    @ParameterizedTest
    @EnumSource
    void eachBreakHasAnUpgradeStep(Surface surface) throws Exception {
        List<String> released = Files.readAllLines(surface.baseline());
        assertThat(released).isNotEmpty();
        assertThat(UpgradeSteps.of(Path.of("../..")).missing(released, TODAY.get(surface)))
                .as(
                        "breaks of %s; undo them, unless users gain and CHANGELOG.md has the upgrade step",
                        surface.baseline())
                .isEmpty();
    }

    @Test
    void eachNewPublicTypeWasReviewed() throws Exception {
        List<String> released = new ArrayList<>();
        List<String> today = new ArrayList<>();
        for (Surface surface : List.of(Surface.JAVA, Surface.RAFT)) {
            released.addAll(Files.readAllLines(surface.baseline()));
            today.addAll(TODAY.get(surface));
        }
        assertThat(NewTypes.problems(released, today, Files.readAllLines(NewTypes.FILE)))
                .isEmpty();
    }
}
