package io.leasehold.fencing;

import io.leasehold.FencingToken;
import io.leasehold.StaleTokenException;
import java.nio.file.Path;

/** A process that passes a file gate with one new key after another, and prunes it, until it is killed. It prints the number of each key that has passed. */
final class GatePrunerProcess {

    private GatePrunerProcess() {}

    public static void main(String[] args) throws Exception {
        FileFencingGate gate = new FileFencingGate(Path.of(args[0]));
        for (long order = Long.parseLong(args[1]); ; order += 2) {
            try {
                gate.enter(Fences.fence("order/" + order, order));
            } catch (StaleTokenException e) {
                continue; // the other process is ahead
            }
            System.out.println(order);
            if (order % 10 < 2) {
                FencingToken floor = new FencingToken(1, order - 5);
                gate.raiseFloor("order/", floor);
                long unused = gate.removeIf(entry ->
                        entry.key().startsWith("order/") && entry.token().compareTo(floor) <= 0);
            }
        }
    }
}
