package io.leasehold.testing;

import java.util.List;
import java.util.Set;

/** Tells from the stack on whose behalf a client is called. */
final class Callers {

    private static final String RECIPES = "io.leasehold.recipe.";
    private static final Set<String> LASTING =
            Set.of("LeaderElection", "SingleWriter", "Partitions", "RepeatingTask", "Balancer", "Workers");

    private Callers() {}

    /** Whether it is a recipe that runs for as long as the application does. Its leases and waits belong to no single test. */
    static boolean isLastingRecipe() {
        return recipes().stream().anyMatch(LASTING::contains);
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
                        .map(name -> name.substring(RECIPES.length()).replaceFirst("\\$.*", ""))
                        .toList());
    }
}
