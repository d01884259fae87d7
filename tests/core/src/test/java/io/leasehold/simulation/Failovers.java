package io.leasehold.simulation;

/** Takes writes from the server of a {@link RecipeWorld}: a replica that lags takes over, or the server restarts empty. */
final class Failovers {

    private final RecipeWorld recipes;
    private final World world;

    /** From then on, a failover comes just before the next read of some process. */
    private double aimedFrom = Scenario.FOREVER;

    private String aimedAt = "";

    Failovers(RecipeWorld recipes) {
        this.recipes = recipes;
        this.world = recipes.world;
    }

    /** Strikes now, or between two calls of a recipe. Blocks until the grace period is over, or for a part of it. */
    void strike() {
        double ttl = world.scenario.ttl;
        if (world.chance.of(0.5)) {
            aimedAt = world.chance.of(0.5) ? "inspect" : "inspectAll";
            aimedFrom = world.time.now();
            for (int i = 0; i < 20 && aimedFrom < Scenario.FOREVER; i++) {
                world.time.pass(ttl / 20);
            }
            aimedFrom = Scenario.FOREVER;
        } else {
            loseWrites();
        }
        world.time.pass(ttl * world.chance.among(0.3, 1.2, 1.2, 2));
    }

    /** A process is about to call this method of its client. */
    void beforeCall(String method) {
        if (world.time.now() >= aimedFrom && method.equals(aimedAt)) {
            aimedFrom = Scenario.FOREVER;
            world.count("failovers before a read");
            loseWrites();
        }
    }

    private void loseWrites() {
        double ttl = world.scenario.ttl;
        double down = ttl * world.chance.among(1e-5, 1e-5, 0.01, 0.1);
        world.server.tellsBegin = world.chance.of(0.7);
        boolean isEmpty = world.chance.of(0.35);
        (isEmpty ? world.server.restartEmpty(down) : world.server.restart(down, ttl * world.chance.among(0.01, 0.3, 1)))
                .forEach(world.safety::lostWrites);
        world.count(isEmpty ? "restarts without data" : "failovers");
        world.count("grace periods");
        if (world.chance.of(0.3)) {
            world.chance.among(recipes.participants).node.machine.cut(ttl * world.chance.between(0.1, 1.2));
        }
    }
}
