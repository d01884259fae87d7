/** Lets Linux kill a process before its lease can pass to somebody else. */
@SuppressWarnings("requires-automatic") // why: JNA's jar only names its module
module io.leasehold.watchdog {
    requires transitive io.leasehold;
    requires com.sun.jna;
    requires org.slf4j;

    exports io.leasehold.watchdog;
}
