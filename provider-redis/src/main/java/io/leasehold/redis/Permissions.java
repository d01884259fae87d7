package io.leasehold.redis;

import io.leasehold.LeaseUnavailableException;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;

/** Names the rule that a user's ACL lacks. Redis never names the pattern of the keys, and before 7.2 not the command within a script either. */
final class Permissions {

    private static final Pattern COMMAND = Pattern.compile("to run the '([\\w|]+)' command");
    private static final Pattern KEY = Pattern.compile("permissions to access|can't access");
    private static final Pattern LINE_OF_SCRIPT =
            Pattern.compile(RecordScript.DIGEST + ".*@user_script:([1-9]\\d{0,3})");
    private static final Pattern CALL = Pattern.compile("redis\\.call\\('(\\w+)'");

    private Permissions() {}

    /**
     * Explains a refusal.
     *
     * @param prefix begins the names of all records
     */
    static LeaseUnavailableException denied(Failure refusal, String prefix) {
        String answer = refusal.story();
        String rule = KEY.matcher(answer).find()
                ? "~" + prefix + "*"
                : command(answer)
                        .map(name -> "+" + name.toLowerCase(Locale.ROOT))
                        .orElse("+get +set +del +time");
        return new LeaseUnavailableException(
                "permission denied: the ACL of this Redis user needs " + rule + " ("
                        + answer.replaceFirst(" script: \\p{XDigit}{40}.*", "") + ")",
                refusal.reason());
    }

    private static Optional<String> command(String answer) {
        return find(COMMAND, answer)
                .or(() -> find(LINE_OF_SCRIPT, answer)
                        .flatMap(number -> RecordScript.SOURCE
                                .lines()
                                .skip(Long.parseLong(number) - 1)
                                .findFirst())
                        .flatMap(line -> find(CALL, line)));
    }

    private static Optional<String> find(Pattern pattern, String text) {
        return pattern.matcher(text).results().map(found -> found.group(1)).findFirst();
    }
}
