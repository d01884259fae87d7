package io.leasehold.spring.internal.method;

import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.TimeZone;
import org.jspecify.annotations.NullMarked;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.support.CronExpression;
import org.springframework.scheduling.support.CronTrigger;
import org.springframework.scheduling.support.SimpleTriggerContext;
import org.springframework.util.StringUtils;

/** Reads the cron expressions of one method that are not disabled. Spring itself reports those that are malformed. */
@NullMarked
public final class Crons {

    private static final LocalDateTime END_OF_AN_HOUR = LocalDateTime.of(1999, 12, 31, 23, 59, 59);

    private final List<Cron> all = new ArrayList<>();
    private final boolean isRare;

    private record Cron(String expression, String zone) {

        Optional<Instant> nextAfter(Instant time) {
            TimeZone timeZone = zone.isBlank() ? TimeZone.getDefault() : StringUtils.parseTimeZoneString(zone);
            return Optional.ofNullable(
                    new CronTrigger(expression, timeZone).nextExecution(new SimpleTriggerContext(time, time, time)));
        }
    }

    Crons(Collection<Scheduled> schedules, ConfigurableBeanFactory beans) {
        for (Scheduled schedule : schedules) {
            String expression = Objects.requireNonNullElse(beans.resolveEmbeddedValue(schedule.cron()), "");
            if (!expression.isEmpty() && !expression.equals(Scheduled.CRON_DISABLED)) {
                all.add(new Cron(
                        expression, Objects.requireNonNullElse(beans.resolveEmbeddedValue(schedule.zone()), "")));
            }
        }
        this.isRare = all.size() == 1 && firesAtMostHourly(all.get(0).expression());
    }

    /** All hours that have a run have the same ones, so the first of them tells. */
    private static boolean firesAtMostHourly(String expression) {
        if (!CronExpression.isValidExpression(expression)) {
            return false;
        }
        CronExpression cron = CronExpression.parse(expression);
        LocalDateTime first = cron.next(END_OF_AN_HOUR);
        LocalDateTime second = first == null ? null : cron.next(first);
        return second != null && Duration.between(first, second).toHours() > 0;
    }

    public int count() {
        return all.size();
    }

    /** Whether there is just one, and all its runs are an hour or more apart. */
    public boolean isRare() {
        return isRare;
    }

    /** The next run of any of them. */
    public Optional<Instant> nextAfter(Instant time) {
        return all.stream().flatMap(cron -> cron.nextAfter(time).stream()).min(Comparator.naturalOrder());
    }
}
