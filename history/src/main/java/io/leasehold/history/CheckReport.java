package io.leasehold.history;

import io.leasehold.history.LeaseHistory.Event;
import io.leasehold.internal.Internal;
import io.leasehold.recordstore.json.Json;
import java.util.List;
import java.util.stream.Collectors;

/**
 * What the checks found.
 *
 * @param summary the figures
 * @param violations of the checks that are asserted, in the order of the checks
 * @param counted violations of the checks that are only counted
 * @param notChecked what could not be checked, and why
 * @hidden
 */
@Internal
public record CheckReport(
        HistorySummary summary, List<Violation> violations, List<Violation> counted, List<String> notChecked) {

    /** How the entry of {@link #notChecked} begins if the hosts were not compared. */
    static final String BETWEEN_CLOCKS = "order and overlap between the ";

    private static final int SHOWN = 20;

    /**
     * A promise that was broken.
     *
     * @param check the check that found it
     * @param message lease ids, tokens and times
     * @param events the events that show it
     * @hidden
     */
    public record Violation(Check check, String message, List<Event> events) {

        /** The check, the message and where to find the events. */
        @Override
        public String toString() {
            String where = events.stream()
                    .map(event -> event.source() + "#" + event.sequence())
                    .collect(Collectors.joining(", "));
            return check + ": " + message + (where.isEmpty() ? "" : " [" + where + "]");
        }
    }

    /** {@return whether every asserted check passed} */
    public boolean isClean() {
        return violations.isEmpty();
    }

    /** {@return the figures and the first violations, in a few lines} */
    public String text() {
        StringBuilder text = new StringBuilder(summary.text()).append('\n');
        notChecked.forEach(what -> text.append("not checked: ").append(what).append('\n'));
        append(text, "counted: ", counted);
        append(text, "", violations);
        return text.append(verdict()).toString();
    }

    /** {@return the fields that {@code leasehold check --json} prints} */
    public Json toJson() {
        return Json.object()
                .put("clean", isClean())
                .put("summary", summary.toJson())
                .put("violations", violations.stream().map(Violation::toString).toList())
                .put("counted", counted.stream().map(Violation::toString).toList())
                .put("notChecked", notChecked);
    }

    private String verdict() {
        String found = isClean() ? "no violation" : violations.size() + " violations";
        if (notChecked.stream().noneMatch(what -> what.startsWith(BETWEEN_CLOCKS))) {
            return found;
        }
        return "the hosts were not compared, so a split brain between them can go unnoticed: give --slack"
                + " (in Java, Expectations.slack). The other checks found " + found;
    }

    private static void append(StringBuilder text, String prefix, List<Violation> violations) {
        violations.stream()
                .limit(SHOWN)
                .forEach(violation -> text.append(prefix).append(violation).append('\n'));
        if (violations.size() > SHOWN) {
            text.append(prefix).append("and ").append(violations.size() - SHOWN).append(" more\n");
        }
    }

    /**
     * Requires that every asserted check passed.
     *
     * @throws AssertionError with {@link #text()} if one did not
     */
    public void requireClean() {
        if (!isClean()) {
            throw new AssertionError(text());
        }
    }
}
