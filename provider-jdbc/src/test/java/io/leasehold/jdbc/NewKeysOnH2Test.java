package io.leasehold.jdbc;

class NewKeysOnH2Test extends NewKeysTest {

    @Override
    String url() {
        return "jdbc:h2:mem:new-keys;DB_CLOSE_DELAY=-1;LOCK_TIMEOUT=30000";
    }

    @Override
    String countBlocked() {
        return "select count(*) from information_schema.sessions where blocker_id is not null";
    }
}
