package io.leasehold.jdbc;

import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;

/** The gate's TCK on H2. */
class GateOnH2Test extends SqlGateContract {

    @BeforeAll
    void start() {
        connect("jdbc:h2:mem:" + UUID.randomUUID() + ";LOCK_TIMEOUT=20000");
    }

    @AfterAll
    void stop() {
        disconnect();
    }
}
