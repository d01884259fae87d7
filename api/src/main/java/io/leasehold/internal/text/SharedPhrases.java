package io.leasehold.internal.text;

/**
 * Defines each phrase by which one module recognises a message of another. The public API carries these causes only as text, so writer and reader both
 * take the phrase from here. The rest of a message can then be reworded without a change of behaviour.
 */
public final class SharedPhrases {

    // Why a healthy server lacks a capability. The command's doctor asks for no change in these cases.
    public static final String USES_SERVER_CLOCK = "unless server-clock=ignored";
    public static final String CLEANUP_IS_OFF = "the cleanup is turned off by forget-keys=off";
    public static final String NO_CONDITIONAL_DELETES = "the condition If-Match of deletions";
    public static final String NO_SQL_NOTIFICATIONS = "only PostgreSQL notifies";
    public static final String BEHIND_POOLER = "a pooler such as PgBouncer";
    public static final String NO_CHANGE_STREAMS = "only a replica set notifies";
    public static final String H2_COMMITS_LATE = "H2 writes a commit";
    public static final String NO_REPLICA = "has no replica";
    public static final String SINGLE_VOTER = "has 1 voting member;";
    public static final String NO_ENSEMBLE = "stands alone";
    public static final String NO_START_TIME = "does not tell when it started";

    /** Precedes the artifact of a provider that is missing. The starter turns it into a dependency. */
    public static final String MISSING_ARTIFACT = "add the artifact ";

    /** Begins what was found if the table of the leases can be neither used nor created. The starter then checks the settings of the pool. */
    public static final String UNUSABLE_TABLE = "not usable";

    /** The subject of the refusal to prune a table that is not prepared. The command then offers to prepare it. */
    public static final String UNPREPARED_GATE_TABLE = "table leasehold_gate";

    private SharedPhrases() {}
}
