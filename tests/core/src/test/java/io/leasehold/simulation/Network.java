package io.leasehold.simulation;

/** Carries the messages between machines and the server. In a storm it drops, delays and doubles them. */
final class Network {

    /** How late a message can be in a storm, in ttl. */
    static final double LONGEST_DELAY = 3;

    private final VirtualTime time;
    private final Chance chance;
    private final double ttl;
    private Fates fates = this::calm;

    enum Leg {
        REQUEST,
        ANSWER,
        NOTIFICATION,
        /** From one statement of a batch to the next, within the server. */
        STATEMENT
    }

    /** A message. {@code what} is read, grant, heartbeat, release, join, write, delete, list or group. */
    record Message(Machine machine, Leg leg, String what) {}

    /** Gives the delay of each copy of a message that arrives. */
    interface Fates {
        double[] of(Message message);
    }

    Network(VirtualTime time, Chance chance, double ttl) {
        this.time = time;
        this.chance = chance;
        this.ttl = ttl;
    }

    /** Returns how many copies will arrive. */
    int send(Message message, Runnable delivery) {
        double[] delays = message.machine().isConnected() ? fates.of(message) : new double[0];
        for (double delay : delays) {
            time.after(delay, delivery);
        }
        return delays.length;
    }

    /** A batch goes on without its client. It can stall or break off, but no statement runs twice. */
    void nextStatement(Message message, Runnable statement) {
        double[] delays = fates.of(message);
        if (delays.length > 0) {
            time.after(Math.max(0, delays[0] - message.machine().roundTrip / 2), statement);
        }
    }

    void steer(Fates next) {
        fates = next;
    }

    /** Notifications keep their order, as on one connection. */
    double[] calm(Message message) {
        double jitter = message.leg() == Leg.NOTIFICATION ? 1 : chance.between(0.8, 1.2);
        return new double[] {message.machine().roundTrip / 2 * jitter};
    }

    double[] stormy(Message message) {
        if (chance.of(0.05)) {
            return new double[0];
        }
        return chance.of(0.03) ? new double[] {late(message), late(message)} : new double[] {late(message)};
    }

    private double late(Message message) {
        if (chance.of(0.92)) {
            return calm(message)[0] + ttl * chance.between(0, 0.01);
        }
        return ttl * (chance.of(0.75) ? chance.between(0.01, 0.25) : chance.between(0.5, LONGEST_DELAY));
    }
}
