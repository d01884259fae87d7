package io.leasehold.compatibility;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** The changelog's steps from the previous release. Each break needs a list item or a table row that has the broken names in backticks. */
final class UpgradeSteps {

    private static final Pattern CODE = Pattern.compile("`[^`]+`");

    /** Finds a method, a constructor, or a constant. */
    private static final Pattern JAVA_MEMBER = Pattern.compile("\\w+(?=\\()|(?<=static \\S{1,200} )\\w+$");

    /** Finds an option, an exit code, a setting or a field. */
    private static final Pattern OTHER_MEMBER =
            Pattern.compile("(?<=^(! )?)(?!default )(exit code \\d+|[\\w-]+(?=$| ))");

    /** The code that each step shows. */
    private final List<String> steps;

    UpgradeSteps(String changelog, String previousCommit) {
        String section = Pattern.compile(
                        "(?ms)^#+ Upgrade from " + previousCommit.substring(0, 8) + "$(.*?)(?=^#{1,3} |\\z)")
                .matcher(changelog)
                .results()
                .map(found -> found.group(1))
                .collect(Collectors.joining());
        this.steps = Pattern.compile("(?m)^(?=\\S)")
                .splitAsStream(section)
                .map(step ->
                        CODE.matcher(step).results().map(MatchResult::group).collect(Collectors.joining(" ")))
                .toList();
    }

    static UpgradeSteps of(Path checkout) throws IOException {
        return new UpgradeSteps(
                Files.readString(checkout.resolve("CHANGELOG.md")),
                Files.readString(Surface.BASELINE.resolve("commit")));
    }

    /** Says for each break that no step explains which names that step must have. */
    List<String> missing(Collection<String> released, Collection<String> today) {
        return Surface.breaks(released, today).stream()
                .filter(broken -> steps.stream()
                        .noneMatch(step -> names(broken, today).stream().allMatch(name -> has(step, name))))
                .map(broken -> broken + "; name " + names(broken, today) + " in one upgrade step")
                .toList();
    }

    /** Returns the owner's name, followed by that of the member unless the whole owner is gone. */
    private static List<String> names(String broken, Collection<String> today) {
        String[] parts = broken.split(": ", 3);
        String owner = parts[1];
        boolean isJava = owner.startsWith(".");
        String name = isJava ? owner.replaceAll(".*\\.|\\$.*", "") : owner.replaceFirst("^leasehold ", "");
        if (today.stream().noneMatch(line -> line.startsWith(owner + ": "))) {
            return isJava && owner.contains("$") ? List.of(name, owner.replaceAll(".*\\$", "")) : List.of(name);
        }
        return (isJava ? JAVA_MEMBER : OTHER_MEMBER)
                .matcher(parts[2])
                .results()
                .map(member -> List.of(name, member.group()))
                .findFirst()
                .orElse(List.of(name));
    }

    private static boolean has(String step, String name) {
        return Pattern.compile("(?<![\\w-])" + Pattern.quote(name) + "(?![\\w-])")
                .matcher(step)
                .find();
    }
}
