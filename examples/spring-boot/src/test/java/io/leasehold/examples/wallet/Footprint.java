package io.leasehold.examples.wallet;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** The heap and the platform threads of one instance, after a full collection. Virtual threads that pile up show in the heap. */
record Footprint(long heapBytes, int threads) {

    static List<Footprint> ofEach(Fleet fleet) throws IOException {
        List<Footprint> footprints = new ArrayList<>();
        for (int number = 0; number < Fleet.SIZE; number++) {
            fleet.order(number, "measure");
            String[] words = fleet.get(number).lines().stream()
                    .filter(line -> line.startsWith(DrilledWallet.MEASURED))
                    .toList()
                    .getLast()
                    .split(" ", -1);
            footprints.add(new Footprint(Long.parseLong(words[1]), Integer.parseInt(words[2])));
        }
        return footprints;
    }
}
