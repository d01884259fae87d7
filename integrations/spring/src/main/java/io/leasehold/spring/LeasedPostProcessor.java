package io.leasehold.spring;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.internal.Internal;
import io.leasehold.recipe.internal.jobs.JobMemory;
import io.leasehold.spring.internal.base.BeanProxies;
import io.leasehold.spring.internal.call.Admission;
import io.leasehold.spring.internal.call.LeasedInterceptor;
import io.leasehold.spring.internal.method.LeasedMethod;
import io.leasehold.spring.internal.reads.StaleUpdates;
import io.leasehold.spring.internal.scope.ExecutorLeases;
import io.leasehold.spring.internal.scope.LeaseScope;
import io.leasehold.spring.internal.scope.OpenTransactions;
import io.leasehold.spring.internal.scope.TriggeredTask;
import io.leasehold.spring.internal.startup.ApplicationTests;
import io.leasehold.spring.internal.startup.SelfCalls;
import io.leasehold.spring.internal.startup.StartupCheck;
import java.lang.reflect.Method;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.framework.autoproxy.AbstractBeanFactoryAwareAdvisingPostProcessor;
import org.springframework.aop.support.AopUtils;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.aop.support.annotation.AnnotationMatchingPointcut;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.ApplicationEventPublisherAware;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.util.ClassUtils;

/**
 * Makes {@link Leased} work. Declare it as a bean, with a static method:
 *
 * <pre>{@code
 * @Bean
 * static LeasedPostProcessor leased(ObjectProvider<LeaseClient> client, ObjectProvider<LeaseSpecs> specs) {
 *     return new LeasedPostProcessor(client, specs);
 * }
 * }</pre>
 *
 * <p>The lease is acquired before the method's other advice runs, and released after the method's transaction and the caller's have ended.
 * For that, for the scheduled runs of cron jobs and for work on other threads, this also adds itself to transaction
 * managers, schedulers and executors.
 *
 * <p>When the application stops, it first waits for the methods that run under a lease, for as long as Spring lets each phase of the shutdown take.
 * Calls go on getting their leases until Spring closes the client, which it does after it has destroyed the beans with such methods.
 * @hidden
 */
@Internal
public final class LeasedPostProcessor extends AbstractBeanFactoryAwareAdvisingPostProcessor
        implements SmartLifecycle, SmartInitializingSingleton, ApplicationEventPublisherAware {

    private static final long serialVersionUID = 1L;

    private static final Logger LOG = LoggerFactory.getLogger(Leased.class);
    private static final String CONFIGURER = "leaseholdSchedulingConfigurer";

    private final transient Map<Method, LeasedMethod> methods = new ConcurrentHashMap<>();
    private transient Optional<ConfigurableBeanFactory> beans = Optional.empty();
    private transient ApplicationEventPublisher events = event -> {};
    private final transient Admission admission;
    private final transient LeasedInterceptor interceptor;
    private final transient ObjectProvider<LeaseClient> clients;
    private final transient Supplier<LeaseSpecs> specs;
    private final transient Map<String, Class<?>> leasedBeans = new ConcurrentHashMap<>();
    private transient Consumer<LeaseSetupException> onDoubt = mistake -> LOG.warn(mistake.getMessage());

    /** Is kept from the start on, because Spring may not find the bean while it destroys others. */
    private transient volatile Optional<LeaseClient> knownClient = Optional.empty();

    private transient volatile boolean isRunning;

    /**
     * Asks for the beans when all singletons exist, or when a method is called before that.
     *
     * @param client acquires the leases
     * @param specs how; {@link LeaseSpec#of(String)} if there is none
     */
    public LeasedPostProcessor(ObjectProvider<LeaseClient> client, ObjectProvider<LeaseSpecs> specs) {
        setOrder(Ordered.LOWEST_PRECEDENCE - 1); // schedulers look for the bean that is intercepted
        setBeforeExistingAdvisors(true);
        setProxyTargetClass(true);
        this.clients = client;
        this.specs = () -> specs.getIfAvailable(() -> LeaseSpec::of);
        this.admission = new Admission(this::client, this.specs, this::publish);
        this.interceptor = new LeasedInterceptor(admission, this::methodOf);
        this.advisor =
                new DefaultPointcutAdvisor(new AnnotationMatchingPointcut(null, Leased.class, true), interceptor);
    }

    /**
     * Sets the clock that tells how late a scheduled run begins.
     *
     * @param clock that of the scheduler, if it has another one than the system's
     */
    public void setClock(Clock clock) {
        admission.setClock(clock);
    }

    /**
     * Limits the leases of all methods for which neither the annotation nor the {@link LeaseSpecs} do. Leaders are not limited.
     *
     * @param atMostFor as {@link LeaseSpec#atMostFor}
     */
    public void setAtMostFor(Duration atMostFor) {
        admission.setAtMostFor(LeaseSpec.of("any").atMostFor(atMostFor).atMostFor());
    }

    /**
     * Says what happens at the start if an annotation works, but is probably wrong. By default, that is logged as a warning.
     *
     * @param handler may throw what it gets, which stops the application
     */
    public void onProbableMistake(Consumer<LeaseSetupException> handler) {
        onDoubt = handler;
    }

    @Override
    public void setBeanFactory(BeanFactory beanFactory) {
        super.setBeanFactory(beanFactory);
        ConfigurableBeanFactory factory = (ConfigurableBeanFactory) beanFactory;
        beans = Optional.of(factory);
        if (!factory.containsSingleton(
                CONFIGURER)) { // without a definition it comes after the application's, which may set another scheduler
            factory.registerSingleton(CONFIGURER, new TriggeredTask.Configurer());
        }
    }

    @Override
    public void setApplicationEventPublisher(ApplicationEventPublisher publisher) {
        events = publisher;
    }

    private LeaseClient client() {
        LeaseClient client = knownClient.orElseGet(clients::getObject);
        knownClient = Optional.of(client);
        return client;
    }

    private void publish(LeaseSkippedEvent event) {
        events.publishEvent(event);
    }

    @Override
    public Object postProcessBeforeInitialization(Object bean, String beanName) {
        ExecutorLeases.decorate(bean, beanName);
        if (LeaseScope.HAS_TRANSACTIONS) {
            OpenTransactions.watch(bean);
        }
        interceptor.watch(bean);
        return bean;
    }

    private LeasedMethod methodOf(MethodInvocation call) {
        Class<?> type = AopProxyUtils.ultimateTargetClass(Objects.requireNonNull(call.getThis()));
        return read(AopUtils.getMostSpecificMethod(call.getMethod(), type));
    }

    private LeasedMethod read(Method method) {
        LeasedMethod known = methods.get(method);
        if (known == null) { // not computeIfAbsent: an expression may make another bean
            known = new LeasedMethod(method, beans.orElseThrow());
            methods.put(method, known);
        }
        return known;
    }

    /**
     * Reads the annotations of the bean's methods.
     *
     * @throws IllegalStateException if Spring cannot run one of them under a lease
     */
    @Override
    public Object postProcessAfterInitialization(Object bean, String beanName) {
        Class<?> type = AopProxyUtils.ultimateTargetClass(bean);
        for (LeasedMethod method : methodsOf(type)) {
            admission.register(beanName, method);
            leasedBeans.put(beanName, ClassUtils.getUserClass(type));
        }
        if (bean instanceof LeaseClient client && !ApplicationTests.isMock(client)) {
            client.keepLeasesAtShutdown();
            if (beans.orElseThrow() instanceof ConfigurableListableBeanFactory factory) {
                ShutdownOrder.closeClientsLast(factory, List.of()); // now, so that executors precede its other users
            }
        }
        Object advised = super.postProcessAfterInitialization(bean, beanName);
        return advised instanceof TaskScheduler scheduler ? TriggeredTask.watch(scheduler) : advised;
    }

    private List<LeasedMethod> methodsOf(Class<?> type) {
        return !AnnotationUtils.isCandidateClass(type, Leased.class)
                ? List.of()
                : MethodIntrospector.selectMethods(
                                type, (Method method) -> AnnotatedElementUtils.hasAnnotation(method, Leased.class))
                        .stream()
                        .map(this::read)
                        .toList();
    }

    /** Lets Spring's AOT engine generate the proxies of schedulers. */
    @Override
    public Class<?> determineBeanType(Class<?> beanClass, String beanName) {
        Class<?> advised = super.determineBeanType(beanClass, beanName);
        return TaskScheduler.class.isAssignableFrom(advised) ? BeanProxies.proxyClass(advised) : advised;
    }

    /**
     * Checks the methods of all beans, also of lazy ones.
     *
     * @throws LeaseSetupException if no call of one of them can work, or if its bean calls it without the lease
     */
    @Override
    public void afterSingletonsInstantiated() {
        Set<LeasedMethod> ofCreatedBeans = Set.copyOf(methods.values());
        if (beans.orElseThrow() instanceof ConfigurableListableBeanFactory factory) {
            if (Stream.of(factory.getBeanNamesForType(LeaseClient.class, true, false))
                    .allMatch(factory::containsSingleton)) {
                knownClient = Optional.ofNullable(clients.getIfUnique()); // a lazy client stays closed
            }
            Stream.of(factory.getBeanDefinitionNames())
                    .filter(name -> !factory.containsSingleton(name)
                            && !factory.getBeanDefinition(name).isAbstract())
                    .forEach(name -> readLazyBean(name, factory.getType(name, false)));
            ShutdownOrder.closeClientsLast(factory, leasedBeans.keySet());
            if (!leasedBeans.isEmpty()) {
                StaleUpdates.watchFactoriesOf(factory);
            }
        }
        Set.copyOf(leasedBeans.values()).forEach(type -> SelfCalls.refuse(type, methodsOf(type)));
        StartupCheck startup = new StartupCheck(beans.orElseThrow(), knownClient, specs, onDoubt);
        List.copyOf(methods.values()).forEach(method -> startup.check(method, !ofCreatedBeans.contains(method)));
    }

    private void readLazyBean(String name, @Nullable Class<?> type) {
        try {
            if (type != null
                    && !type.isInterface()
                    && !methodsOf(ClassUtils.getUserClass(type)).isEmpty()) {
                leasedBeans.put(name, ClassUtils.getUserClass(type));
            }
        } catch (LeaseSetupException e) {
            onDoubt.accept(e); // this profile may lack its properties, and never create it
        }
    }

    @Override
    public void start() {
        admission.start();
        isRunning = true;
    }

    @Override
    public void stop() {
        stop(() -> {});
    }

    @Override
    public void stop(Runnable callback) {
        isRunning = false;
        admission.stop();
        knownClient.ifPresent(client -> JobMemory.of(client).endRepeats());
        interceptor.afterCalls(callback);
    }

    @Override
    public boolean isRunning() {
        return isRunning;
    }
}
