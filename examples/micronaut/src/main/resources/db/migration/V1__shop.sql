CREATE TABLE orders (id BIGINT PRIMARY KEY, paid BIGINT NOT NULL DEFAULT 0);
INSERT INTO orders (id) SELECT generate_series(1, 100);

-- The statement in JdbcFencingGate.DDL. The client creates the table of the leases itself.
CREATE TABLE IF NOT EXISTS leasehold_gate (
    lease_key VARCHAR(512) NOT NULL PRIMARY KEY,
    term BIGINT NOT NULL,
    generation BIGINT NOT NULL,
    lease_id VARCHAR(32) NOT NULL
);
