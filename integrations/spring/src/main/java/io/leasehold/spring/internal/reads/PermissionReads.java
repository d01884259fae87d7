package io.leasehold.spring.internal.reads;

import io.leasehold.spring.Leased;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads again, under the lease, the entities that a permission has loaded before it. Hibernate would otherwise give them to the method as they were
 * then. It does so only in a persistence context that was empty, because the application owns whatever was in it before. Used by one call.
 */
public final class PermissionReads {

    /** For a call that tries no permission before its lease. */
    public static final PermissionReads NONE = new PermissionReads(false, List.of());

    private static final Logger LOG = LoggerFactory.getLogger(Leased.class);

    /** Each costs a query while the key is held. */
    private static final int MAX_ENTITIES = 100;

    private final boolean isWatching;
    private final List<HibernateSession> usedBefore;

    private PermissionReads(boolean isWatching, List<HibernateSession> usedBefore) {
        this.isWatching = isWatching;
        this.usedBefore = usedBefore;
    }

    /** Call this before the permission is tried. Never throws. */
    public static PermissionReads watch() {
        try {
            List<HibernateSession> used = new ArrayList<>();
            for (HibernateSession session : HibernateSession.Finder.ofThread()) {
                if (session.hasEntities()) {
                    used.add(session);
                }
            }
            return new PermissionReads(true, used);
        } catch (RuntimeException | LinkageError e) {
            LOG.debug("the persistence context cannot be inspected", e);
            return NONE;
        }
    }

    /** Call this under the lease. It blocks for the queries, and throws if one fails, because the method must not go on with old data. */
    public void reload() {
        if (!isWatching) {
            return;
        }
        try {
            for (HibernateSession session : HibernateSession.Finder.ofThread()) {
                if (session.hasEntities() && !usedBefore.contains(session)) {
                    session.reloadUnchanged(MAX_ENTITIES);
                }
            }
        } catch (LinkageError e) {
            LOG.debug("this version of Hibernate cannot read the entities of a permission again", e);
        }
    }
}
