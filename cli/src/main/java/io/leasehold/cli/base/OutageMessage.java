package io.leasehold.cli.base;

import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderSettings;
import java.util.List;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** Says which server cannot be reached and why, without the layers of a driver's message. */
final class OutageMessage {
    private static final Pattern CAUSE = Pattern.compile("Connection refused|No route to host|Network is unreachable");
    private static final Pattern ADDRESS =
            Pattern.compile("(\\[[\\p{XDigit}:]+]|[\\w.-]*[a-zA-Z.][\\w.-]*)(?:/[\\w.<>]+)?:(\\d{2,5})\\b");

    private OutageMessage() {}

    /** A message about several servers stays whole, because each may have failed in another way. */
    static String of(Exception error, ProviderSettings store) {
        String message = String.valueOf(error.getMessage());
        List<String> named = ADDRESS.matcher(message)
                .results()
                .map(found -> found.group(1) + ":" + found.group(2))
                .distinct()
                .toList();
        List<String> servers = named.isEmpty() ? store.hosts() : named;
        Optional<String> cause =
                CAUSE.matcher(message).results().map(MatchResult::group).findFirst();
        if (error instanceof LeaseUnavailableException
                && cause.isPresent()
                && servers.size() == 1
                && store.hosts().size() <= 1) {
            return "the " + store.scheme() + " store is unavailable: cannot connect to " + servers.get(0) + ": "
                    + cause.get();
        }
        return named.isEmpty() && !servers.isEmpty() && servers.stream().noneMatch(message::contains)
                ? message + " (at " + String.join(", ", servers) + ")"
                : message;
    }
}
