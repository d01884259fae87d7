package io.leasehold.testing;

import java.util.List;
import java.util.Set;

/** Tells from the stack on whose behalf a client is called. */
final class Callers {

    private static final String RECIPES = "io.leasehold.recipe.";

    /** Classes and packages. They are texts because the internal ones are not exported, so CallersTest compares them with the classes. */
    private static final Set<String> LASTING = Set.of(
            "LeaderElection",
            "SingleWriter",
            "Partitions",
            "internal.RepeatingTask",
            "internal.election",
            "internal.partitions");

    private static final String LEADERSHIP_WAITS = RECIPES + "internal.election.LeadershipWaits";

    private Callers() {}

    /** Whether it is a recipe that runs for as long as the application does. Its leases and waits belong to no single test. */
    static boolean isLastingRecipe() {
        return recipes().stream().anyMatch(Callers::isLasting);
    }

    static boolean isLasting(String className) {
        String path = className.replace('$', '.') + ".";
        return LASTING.stream().anyMatch(name -> path.startsWith(RECIPES + name + "."));
    }

    /** Whether the application waits until an election leads. The election lasts, but this wait has a timeout like any other call. */
    static boolean isAwaitingLeadership() {
        return recipes().contains(LEADERSHIP_WAITS);
    }

    static boolean isRecipe() {
        return !recipes().isEmpty();
    }

    /** The classes of recipes between the client and its nearest other caller. */
    private static List<String> recipes() {
        return StackWalker.getInstance()
                .walk(frames -> frames.map(StackWalker.StackFrame::getClassName)
                        .filter(name -> !name.startsWith("java.") && !name.contains("$Proxy"))
                        .dropWhile(name -> name.startsWith("io.leasehold.testing."))
                        .takeWhile(name -> name.startsWith(RECIPES))
                        .toList());
    }
}
