package io.leasehold.spring;

import com.mongodb.MongoException;
import com.mongodb.ReadPreference;
import com.mongodb.TransactionOptions;
import com.mongodb.WriteConcern;
import com.mongodb.client.ClientSession;
import io.leasehold.Fence;
import io.leasehold.Lease;
import io.leasehold.mongodb.MongoFencingGate;
import io.leasehold.spring.internal.scope.LeaseScope;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.springframework.data.mongodb.MongoDatabaseFactory;
import org.springframework.data.mongodb.MongoTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.DefaultTransactionStatus;

/**
 * A transaction manager for Spring Data MongoDB that refuses the transactions of a holder that is late. Each transaction passes the
 * {@link MongoFencingGate} in the factory's database, for each lease of its thread. If a newer holder has been there, its begin or its commit throws
 * {@link io.leasehold.StaleTokenException}. A thread without a lease does not touch the gate. It needs {@code leasehold-provider-mongodb}.
 *
 * <pre>{@code
 * @Bean(defaultCandidate = false)
 * FencedMongoTransactions mongoTransactions(MongoDatabaseFactory factory) {
 *     return new FencedMongoTransactions(factory);
 * }
 * }</pre>
 *
 * <p>Declare it in a class with {@code @EnableTransactionManagement}, and use it with {@code @Transactional("mongoTransactions")}. As a default candidate,
 * it would replace Spring Boot's manager for JDBC or JPA, and SQL transactions would no longer roll back.
 *
 * <p>Take the lease before the transaction begins. Otherwise the transaction may miss what the last holder wrote, and fails with
 * {@link IllegalStateException}. Read-only transactions are fenced too, because MongoDB lets them write. Writes outside a transaction are not fenced.
 *
 * <p>Transactions that overlap on several threads under one lease conflict at the gate, with the driver's label {@code TransientTransactionError}. Spring does
 * not repeat them. Thread-safe.
 */
public final class FencedMongoTransactions extends MongoTransactionManager {

    private static final long serialVersionUID = 1L;

    private static final TransactionOptions DURABLE = TransactionOptions.builder()
            .readPreference(ReadPreference.primary())
            .writeConcern(WriteConcern.MAJORITY.withJournal(true).withWTimeout(30, TimeUnit.SECONDS))
            .build();

    /** The outermost first. */
    private final transient ThreadLocal<List<Transaction>> ofThread = ThreadLocal.withInitial(ArrayList::new);

    /**
     * Makes a manager whose transactions read from the primary and commit on a majority, whatever the defaults of the client are. Sends nothing.
     *
     * @param factory the one that your {@code MongoTemplate} uses
     */
    public FencedMongoTransactions(MongoDatabaseFactory factory) {
        super(factory, DURABLE);
        // prepareForCommit would precede the application's own callbacks, and doCommit wraps each exception
        addListener(new TransactionExecutionListener() {
            @Override
            public void beforeCommit(TransactionExecution execution) {
                if (execution instanceof DefaultTransactionStatus status) {
                    find(status.getTransaction()).ifPresent(Transaction::confirm);
                }
            }
        });
    }

    /** Keeps the primary and the majority, unless these options name something else. */
    @Override
    public void setOptions(@Nullable TransactionOptions options) {
        super.setOptions(options == null ? DURABLE : TransactionOptions.merge(options, DURABLE));
    }

    @Override
    protected void doBegin(Object transaction, TransactionDefinition definition) {
        List<Fence> fences = LeaseScope.fences();
        fences.forEach(fence -> gate().announce(fence));
        super.doBegin(transaction, definition);
        List<Transaction> open = ofThread.get();
        open.add(new Transaction(sessionOf(transaction), fences, List.copyOf(open)));
    }

    /** Spring also calls this when a method joins a transaction, which may bring a lease along. */
    @Override
    protected void prepareSynchronization(DefaultTransactionStatus status, TransactionDefinition definition) {
        if (status.hasTransaction()
                && !status.isNewTransaction()
                && !LeaseScope.fences().isEmpty()) {
            require(status.getTransaction()).admitJoiningWork();
        }
        super.prepareSynchronization(status, definition);
    }

    @Override
    protected void doCommit(MongoTransactionObject object) throws Exception {
        Transaction transaction = require(object);
        transaction.confirm(); // in case somebody has replaced the listeners
        try {
            super.doCommit(object);
        } catch (MongoException e) {
            if (!e.hasErrorLabel(MongoException.TRANSIENT_TRANSACTION_ERROR_LABEL)) {
                transaction.abandonGuard();
            }
            throw e;
        } finally {
            transaction.closeGuard();
        }
    }

    @Override
    protected void doCleanupAfterCompletion(Object object) {
        try {
            Transaction transaction = require(object);
            ofThread.get().remove(transaction);
            if (ofThread.get().isEmpty()) {
                ofThread.remove();
            }
            transaction.closeGuard();
        } finally {
            super.doCleanupAfterCompletion(object);
        }
    }

    /** The factory may choose a database for each tenant. */
    private MongoFencingGate gate() {
        return MongoFencingGate.on(getResourceFactory().getMongoDatabase());
    }

    private Transaction require(Object transaction) {
        return find(transaction)
                .orElseThrow(
                        () -> new IllegalStateException(
                                "another transaction manager has begun this transaction, so it is not fenced; use only FencedMongoTransactions"));
    }

    private Optional<Transaction> find(Object transaction) {
        ClientSession session = sessionOf(transaction);
        return ofThread.get().stream()
                .filter(open -> open.session.equals(session))
                .findAny();
    }

    private static ClientSession sessionOf(Object transaction) {
        return Objects.requireNonNull(((MongoTransactionObject) transaction).getSession());
    }

    /**
     * The fences of one transaction.
     *
     * <p>A confirmation changes the gate's document. If a {@code REQUIRES_NEW} transaction committed that change, a suspended one with an older snapshot could
     * never confirm. So such a fence is confirmed in a guard: a further transaction, which keeps successors out during the commit, and is then aborted. The
     * guard is the younger of the two, so MongoDB's limit on the life of a transaction does not end it first.
     */
    private final class Transaction {
        private final ClientSession session;
        private final List<Transaction> suspended;

        /** Announced before this transaction got its snapshot. */
        private final Set<Fence> announced;

        /** Announced later, by a transaction inside this one. The thread keeps such a lease until this one has ended. */
        private final Set<Fence> ofInner = new LinkedHashSet<>();

        private @Nullable ClientSession guard;
        private boolean isConfirmed;

        Transaction(ClientSession session, List<Fence> fences, List<Transaction> suspended) {
            this.session = session;
            this.suspended = suspended;
            this.announced = new LinkedHashSet<>(fences);
            LeaseScope.decided(fences).forEach(this::add);
        }

        private void add(Fence fence) {
            announced.add(fence);
            suspended.stream()
                    .filter(outer -> !outer.announced.contains(fence))
                    .forEach(outer -> (outer.hasSnapshot() ? outer.ofInner : outer.announced).add(fence));
        }

        /** Spring starts a new session for each transaction. */
        private boolean hasSnapshot() {
            return session.hasActiveTransaction() && session.getOperationTime() != null;
        }

        /** A lease that an inner transaction has announced may stay until the commit, but no further work under it may read this snapshot. */
        void admitJoiningWork() {
            admitNewLeases();
            Optional<Fence> ofWork = LeaseScope.current().map(Lease::fence).filter(ofInner::contains);
            if (ofWork.isPresent()) {
                throw olderSnapshot(ofWork.get());
            }
        }

        private static IllegalStateException olderSnapshot(Fence fence) {
            return new IllegalStateException("this transaction may read a snapshot from before it got the lease of '"
                    + fence.key() + "', and so miss what the last holder wrote."
                    + " Begin it inside the @Leased method, or use REQUIRES_NEW there");
        }

        private void admitNewLeases() {
            for (Fence fence : LeaseScope.decided(LeaseScope.fences())) {
                if (!announced.contains(fence) && !ofInner.contains(fence)) {
                    if (hasSnapshot()) {
                        throw olderSnapshot(fence);
                    }
                    gate().announce(fence);
                    add(fence);
                }
            }
        }

        void confirm() {
            if (isConfirmed) {
                return;
            }
            admitNewLeases();
            for (Fence fence : announced) {
                boolean isNeededOutside =
                        suspended.stream().anyMatch(outer -> outer.hasSnapshot() && outer.announced.contains(fence));
                gate().confirm(isNeededOutside ? guard() : session, fence);
            }
            ofInner.forEach(fence -> gate().confirm(guard(), fence));
            isConfirmed = true;
        }

        private ClientSession guard() {
            if (guard == null) {
                guard = getResourceFactory().getSession(session.getOptions());
                guard.startTransaction(session.getTransactionOptions());
            }
            return guard;
        }

        /** The commit may still be on its way, so the guard has to stay until MongoDB ends it. */
        void abandonGuard() {
            guard = null;
        }

        void closeGuard() {
            if (guard != null) {
                guard.close();
                guard = null;
            }
        }
    }
}
