package io.leasehold.spring;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import java.lang.reflect.Method;
import java.time.Clock;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.framework.autoproxy.AbstractBeanFactoryAwareAdvisingPostProcessor;
import org.springframework.aop.support.AopUtils;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.aop.support.annotation.AnnotationMatchingPointcut;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.ApplicationEventPublisherAware;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.scheduling.TaskScheduler;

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
 * <p>The lease is acquired before the method's transaction begins, and released after that and the caller's have ended.
 * For that, for the scheduled runs of cron jobs and for work on other threads, this also adds itself to transaction
 * managers, schedulers and executors.
 *
 * <p>When the application stops, it first waits for the methods that run under a lease, for as long as Spring lets each phase of the shutdown take.
 */
public final class LeasedPostProcessor extends AbstractBeanFactoryAwareAdvisingPostProcessor
        implements SmartLifecycle, ApplicationEventPublisherAware {

    private static final long serialVersionUID = 1L;

    private static final String CONFIGURER = "leaseholdSchedulingConfigurer";

    private final transient Map<Method, LeasedMethod> methods = new ConcurrentHashMap<>();
    private transient Optional<ConfigurableBeanFactory> beans = Optional.empty();
    private transient ApplicationEventPublisher events = event -> {};
    private final transient Admission admission;
    private final transient LeasedInterceptor interceptor;

    /**
     * Asks for the beans when the first method is called.
     *
     * @param client acquires the leases
     * @param specs how; {@link LeaseSpec#of(String)} if there is none
     */
    public LeasedPostProcessor(ObjectProvider<LeaseClient> client, ObjectProvider<LeaseSpecs> specs) {
        setOrder(Ordered.LOWEST_PRECEDENCE - 1); // schedulers look for the bean that is intercepted
        setBeforeExistingAdvisors(true);
        setProxyTargetClass(true);
        this.admission =
                new Admission(client::getObject, () -> specs.getIfAvailable(() -> LeaseSpec::of), this::publish);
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

    private void publish(LeaseSkippedEvent event) {
        events.publishEvent(event);
    }

    @Override
    public Object postProcessBeforeInitialization(Object bean, String beanName) {
        ExecutorLeases.decorate(bean);
        if (LeaseScope.HAS_TRANSACTIONS) {
            OpenTransactions.watch(bean);
        }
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
    public @Nullable Object postProcessAfterInitialization(Object bean, String beanName) {
        Class<?> type = AopProxyUtils.ultimateTargetClass(bean);
        if (AnnotationUtils.isCandidateClass(type, Leased.class)) {
            MethodIntrospector.selectMethods(
                            type, (Method method) -> AnnotatedElementUtils.hasAnnotation(method, Leased.class))
                    .forEach(method -> admission.register(beanName, read(method)));
        }
        Object advised = super.postProcessAfterInitialization(bean, beanName);
        return advised instanceof TaskScheduler scheduler ? TriggeredTask.watch(scheduler) : advised;
    }

    @Override
    public void start() {
        admission.setStopping(false);
    }

    @Override
    public void stop() {
        stop(() -> {});
    }

    @Override
    public void stop(Runnable callback) {
        admission.setStopping(true);
        interceptor.afterCalls(callback);
    }

    @Override
    public boolean isRunning() {
        return !admission.isStopping();
    }
}
