package io.leasehold.fencing;

import io.leasehold.Fence;
import io.leasehold.FencingToken;
import io.leasehold.StaleTokenException;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** What a gate keeps of the entries that it has pruned: for each prefix, the highest of their tokens. A floor never falls. */
record Floors(Map<String, FencingToken> byPrefix) {

    static final Floors NONE = new Floors(Map.of());

    /** How each line of {@link #text()} begins. */
    static final String LINE = "floor ";

    /** Each write of a new key reads all floors. */
    private static final int MAX_PREFIXES = 32;

    /** Refuses a fence of a key without an entry, if the pruned entry of that key could have refused it. */
    void require(Fence fence) {
        Optional<FencingToken> floor = of(fence.key());
        if (floor.isPresent() && fence.token().compareTo(floor.get()) <= 0) {
            throw StaleTokenException.belowFloor(fence, floor.get());
        }
    }

    boolean admits(Fence fence) {
        return of(fence.key()).map(floor -> fence.token().compareTo(floor) > 0).orElse(true);
    }

    private Optional<FencingToken> of(String key) {
        return byPrefix.entrySet().stream()
                .filter(floor -> key.startsWith(floor.getKey()))
                .map(Map.Entry::getValue)
                .max(Comparator.naturalOrder());
    }

    Floors raisedTo(String prefix, FencingToken token) {
        if (of(prefix).filter(floor -> floor.compareTo(token) >= 0).isPresent()) {
            return this;
        }
        Map<String, FencingToken> raised = new HashMap<>(byPrefix);
        raised.entrySet()
                .removeIf(floor ->
                        floor.getKey().startsWith(prefix) && floor.getValue().compareTo(token) <= 0);
        raised.put(prefix, token);
        if (raised.size() > MAX_PREFIXES) {
            throw new IllegalArgumentException("prefix '" + prefix + "' would be number " + raised.size()
                    + " that this gate prunes; the limit is " + MAX_PREFIXES + ". Prune a prefix that they share");
        }
        return new Floors(Map.copyOf(raised));
    }

    /** One line {@code floor TOKEN:PREFIX} for each prefix, in ASCII. */
    String text() {
        StringBuilder text = new StringBuilder();
        byPrefix.entrySet().stream()
                .sorted(Map.Entry.comparingByKey())
                .forEach(floor -> text.append(LINE)
                        .append(floor.getValue().text())
                        .append(':')
                        .append(URLEncoder.encode(floor.getKey(), StandardCharsets.UTF_8))
                        .append('\n'));
        return text.toString();
    }

    /**
     * Reads the lines of {@link #text()}.
     *
     * @throws IllegalArgumentException if one is anything else
     */
    static Floors parse(List<String> lines) {
        Map<String, FencingToken> floors = new HashMap<>();
        for (String line : lines) {
            int colon = line.indexOf(':');
            if (!line.startsWith(LINE) || colon < 0) {
                throw new IllegalArgumentException("'" + line + "' is not of the form floor TOKEN:PREFIX");
            }
            String prefix = URLDecoder.decode(line.substring(colon + 1), StandardCharsets.UTF_8);
            if (floors.put(prefix, FencingToken.parse(line.substring(LINE.length(), colon))) != null) {
                throw new IllegalArgumentException("the prefix '" + prefix + "' has two floors");
            }
        }
        return new Floors(Map.copyOf(floors));
    }
}
