package io.leasehold.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.OverridingClassLoader;

/** A call on {@code this} passes no proxy. */
class SelfCallsTest {

    /** The key that each payment has had. */
    private static final List<String> KEYS = new ArrayList<>();

    private static void work() {
        KEYS.add(CurrentLease.fence().key());
    }

    /** Its subclasses inherit the leased method. */
    abstract static class Till implements Runnable {
        @Leased("order/#{#id}")
        public void pay(long id) {
            work();
        }
    }

    static class Direct implements Runnable {
        @Override
        public void run() {
            pay();
        }

        @Leased("order/1")
        public void pay() {}
    }

    static class Helper extends Till {
        @Override
        public void run() {
            each();
        }

        private void each() {
            pay(1);
        }
    }

    static class Lambda extends Till {
        @Override
        public void run() {
            List.of(1L).forEach(id -> pay(id + 1));
        }
    }

    static class Reference implements Runnable {
        @Override
        public void run() {
            List.of(1L).forEach(this::pay);
        }

        @Leased("order/#{#id}")
        public void pay(long id) {}
    }

    static class JobWithOtherKey extends Till {
        @Override
        @Leased("sweep")
        public void run() {
            pay(1);
        }
    }

    static class Overload extends Till {
        @Override
        public void run() {
            pay("1");
        }

        public void pay(String id) {
            pay(Long.parseLong(id));
        }
    }

    @Lazy
    static class LazyBean extends Till {
        @Override
        public void run() {
            pay(1);
        }
    }

    abstract static class Job implements Runnable {
        @Override
        public void run() {
            List.of(1).forEach(each -> step());
        }

        private void step() {
            pay();
        }

        protected abstract void pay();
    }

    abstract static class MiddleJob extends Job {}

    static class FromSuperclass extends MiddleJob {
        @Override
        @Leased("order/1")
        protected void pay() {
            step();
        }

        private void step() {}
    }

    abstract static class Handler<T> implements Runnable {
        @Override
        public void run() {
            pay(null);
        }

        abstract void pay(T order);
    }

    static class FromGenericSuperclass extends Handler<String> {
        @Override
        @Leased("order/1")
        void pay(String order) {}
    }

    /** It is public and its superclass is not, so the compiler gives it a bridge for each method. */
    public static class AllInherited extends Direct {}

    static class WithRecord implements Runnable {
        record Receipt(long order) {}

        @Override
        public void run() {
            pay();
        }

        @Leased("order/1")
        public Receipt pay() {
            return new Receipt(1);
        }
    }

    @ParameterizedTest
    @ValueSource(
            classes = {
                FromSuperclass.class,
                FromGenericSuperclass.class,
                AllInherited.class,
                WithRecord.class,
                Direct.class,
                Helper.class,
                Lambda.class,
                Reference.class,
                JobWithOtherKey.class,
                Overload.class,
                LazyBean.class
            })
    void aCallThatWouldSkipItsLeaseFailsTheStart(Class<?> bean) {
        assertThatThrownBy(() -> Instance.of(UUID.randomUUID().toString(), bean))
                .isInstanceOf(LeaseSetupException.class)
                .hasMessageContainingAll("run calls", ".pay on this", "private method");
    }

    static class SameKey implements Runnable {
        @Override
        @Leased("order/1")
        public void run() {
            step();
        }

        @Leased("order/1")
        public void step() {
            work();
        }
    }

    static class SameKeyThroughHelper extends Till {
        @Override
        @Leased("order/1")
        public void run() {
            List.of(1).forEach(id -> help());
        }

        private void help() {
            pay(1);
        }
    }

    static class SameKeyThroughOpenHelper extends Till {
        @Override
        @Leased("order/1")
        public void run() {
            help();
        }

        void help() {
            pay(1);
        }
    }

    static class LeasedOverload extends Till {
        @Autowired
        @Lazy
        LeasedOverload self;

        @Override
        public void run() {
            self.pay("1");
        }

        @Leased("order/#{#text}")
        public void pay(String text) {
            pay(Long.parseLong(text));
        }
    }

    static class SelfField extends Till {
        @Autowired
        @Lazy
        SelfField self;

        @Override
        public void run() {
            List.of(1L).forEach(self::pay);
        }
    }

    static class SelfProvider extends Till {
        @Autowired
        ObjectProvider<SelfProvider> self;

        @Override
        public void run() {
            self.getObject().pay(1);
        }
    }

    static class SelfConsumer implements Runnable {
        @Autowired
        ObjectProvider<SelfConsumer> self;

        @Override
        public void run() {
            self.ifAvailable(SelfConsumer::pay);
        }

        @Leased("order/1")
        public void pay() {
            work();
        }
    }

    static class SelfGetter extends Till {
        @Autowired
        BeanFactory beans;

        private SelfGetter self() {
            return beans.getBean(SelfGetter.class);
        }

        @Override
        public void run() {
            self().pay(1);
            KEYS.clear();
            SelfGetter proxy = self();
            List.of(0L).forEach(id -> proxy.pay(id + 1));
        }
    }

    static class Generic implements Consumer<Long>, Runnable {
        @Autowired
        @Lazy
        Generic self;

        @Override
        public void run() {
            self.accept(1L);
        }

        @Override
        @Leased("order/#{#id}")
        public void accept(Long id) {
            work();
        }
    }

    static class Recursive implements Runnable {
        private boolean isNested;

        @Override
        @Leased("order/1")
        public void run() {
            if (isNested) {
                work();
            } else {
                isNested = true;
                run();
            }
        }
    }

    static class ByHand extends Till {
        @Autowired
        LeaseClient leases;

        @Override
        public void run() {
            try (Lease lease = leases.acquire("order/1")) {
                Runnable leave = CurrentLease.enter(lease);
                pay(1);
                leave.run();
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
        }
    }

    static class FinalCaller extends Till {
        @Override
        public final void run() {
            pay(1);
        }
    }

    abstract static class Template extends Till {
        @Override
        @Leased("order/1")
        public void run() {
            hook();
        }

        abstract void hook();
    }

    static class Hook extends Template {
        @Override
        void hook() {
            pay(1);
        }
    }

    static class Anonymous extends Till {
        @Override
        @Leased("order/1")
        public void run() {
            new Object() {
                void step() {
                    help();
                }
            }.step();
        }

        void help() {
            pay(1);
        }
    }

    static class OwnLock extends Till {
        @Autowired
        @Lazy
        Locks locks;

        @Override
        public void run() {
            locks.with(() -> pay(1));
        }
    }

    static class Locks {
        @Leased("order/1")
        void with(Runnable work) {
            work.run();
        }
    }

    static class LeasedOverride extends Job {
        @Override
        @Leased("order/1")
        public void run() {
            super.run();
        }

        @Override
        @Leased("order/1")
        protected void pay() {
            work();
        }
    }

    static class ReplacedCaller extends Direct {
        @Override
        @Leased("order/#{1}")
        public void run() {
            work();
        }
    }

    abstract static class ThroughProxy implements Runnable {
        @Autowired
        @Lazy
        ThroughProxy self;

        @Override
        public void run() {
            step();
        }

        private void step() {
            self.pay();
        }

        public abstract void pay();
    }

    static class ProxyInSuperclass extends ThroughProxy {
        @Override
        @Leased("order/1")
        public void pay() {
            work();
        }

        @Leased("order/1")
        public void payAgain() {
            step();
        }

        private void step() {
            pay();
        }
    }

    static class NestedWithInterface extends Till implements LongConsumer {
        private record Step(LongConsumer target) {
            void run() {
                target.accept(1);
            }
        }

        @Override
        @Leased("order/1")
        public void run() {
            new Step(this).run();
        }

        @Override
        public void accept(long id) {
            pay(id);
        }
    }

    /** The superclass of a library calls the hook. */
    abstract static class HookOfLibrary extends ThreadLocal<Long> implements Runnable {
        @Override
        @Leased("order/1")
        public void run() {
            Long unused = get();
        }

        @Override
        protected Long initialValue() {
            pay();
            return 1L;
        }

        @Leased("order/1")
        public void pay() {
            work();
        }
    }

    static class BelowLibrary extends HookOfLibrary {}

    static class Sibling extends Till {
        @Override
        public void run() {}
    }

    static class RefersToSibling extends Till {
        @Autowired
        Sibling sibling;

        @Override
        public void run() {
            List.of(1L).forEach(sibling::pay);
        }
    }

    abstract static class LeaseFromHelper extends Till {
        @Autowired
        LeaseClient leases;

        @Override
        public void run() {
            try (Lease lease = take()) {
                Runnable leave = CurrentLease.enter(lease);
                pay(1);
                leave.run();
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
        }

        private Lease take() throws InterruptedException {
            return leases.acquire("order/1");
        }
    }

    static class ByHandInSuperclass extends LeaseFromHelper {}

    @BeforeEach
    void forgetPayments() {
        KEYS.clear();
    }

    @ParameterizedTest
    @ValueSource(
            classes = {
                RefersToSibling.class,
                ByHandInSuperclass.class,
                LeasedOverride.class,
                ReplacedCaller.class,
                ProxyInSuperclass.class,
                NestedWithInterface.class,
                BelowLibrary.class,
                SameKey.class,
                SameKeyThroughHelper.class,
                SameKeyThroughOpenHelper.class,
                LeasedOverload.class,
                SelfField.class,
                SelfProvider.class,
                SelfConsumer.class,
                SelfGetter.class,
                Generic.class,
                Recursive.class,
                ByHand.class,
                FinalCaller.class,
                Hook.class,
                Anonymous.class,
                OwnLock.class
            })
    void aRightBeanStartsAndHasItsLease(Class<? extends Runnable> bean) {
        try (Instance instance = Instance.of(UUID.randomUUID().toString(), bean, Locks.class, Sibling.class)) {
            instance.bean(bean).run();
        }
        assertThat(KEYS).containsExactly("order/1");
    }

    @Test
    void aClassWithoutAFileIsNotJudged() throws Exception {
        ClassLoader withoutFiles = new OverridingClassLoader(getClass().getClassLoader()) {
            @Override
            protected boolean isEligibleForOverriding(String name) {
                return name.startsWith(SelfCallsTest.class.getName());
            }

            @Override
            public InputStream getResourceAsStream(String name) {
                return new InputStream() {
                    @Override
                    public int read() throws IOException {
                        throw new IOException("no class file");
                    }
                };
            }
        };
        Class<?> bean = withoutFiles.loadClass(Direct.class.getName());
        try (Instance instance =
                Instance.of(UUID.randomUUID().toString(), context -> context.setClassLoader(withoutFiles), bean)) {
            assertThat(instance.bean(bean)).isNotNull();
        }
    }
}
