package io.leasehold.spring.internal.base;

import java.lang.reflect.Modifier;
import org.aopalliance.intercept.MethodInterceptor;
import org.springframework.aop.framework.AopConfigException;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.support.NameMatchMethodPointcutAdvisor;
import org.springframework.core.NativeDetector;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.util.ClassUtils;

/** Wraps one of the application's beans in a proxy that intercepts one method. */
public final class BeanProxies {

    private BeanProxies() {}

    /** The proxy has the bean's class if that can be extended, and else its interfaces. */
    public static Object intercept(Object bean, Class<?> role, String method, MethodInterceptor interceptor) {
        if (!Modifier.isFinal(bean.getClass().getModifiers())) {
            try {
                ProxyFactory factory = new ProxyFactory(bean);
                extend(factory, bean.getClass());
                return proxy(factory, bean, method, interceptor);
            } catch (AopConfigException | UnsupportedOperationException e) {
                // such as a class with only private constructors, or one that AOT has not seen
            }
        }
        ProxyFactory factory = new ProxyFactory(bean);
        if (NativeDetector.inNativeImage()) {
            factory.setInterfaces(role); // the only ones that the hints can name
        }
        return proxy(factory, bean, method, interceptor);
    }

    /** Generates the class that {@link #intercept} will need for a bean of this type. */
    public static Class<?> proxyClass(Class<?> type) {
        if (type.isInterface() || Modifier.isFinal(type.getModifiers())) {
            return type;
        }
        ProxyFactory factory = new ProxyFactory();
        factory.setTargetClass(type);
        factory.setInterfaces(ClassUtils.getAllInterfacesForClass(type));
        extend(factory, type);
        try {
            return factory.getProxyClass(type.getClassLoader());
        } catch (AopConfigException e) {
            return type;
        }
    }

    private static void extend(ProxyFactory factory, Class<?> type) {
        factory.setProxyTargetClass(true);
        // Turns off Spring's warning of each final method, which its own scheduler for virtual threads would set off. A
        // DataSource keeps it.
        factory.setOptimize(TaskScheduler.class.isAssignableFrom(type));
    }

    private static Object proxy(ProxyFactory factory, Object bean, String method, MethodInterceptor interceptor) {
        NameMatchMethodPointcutAdvisor advisor = new NameMatchMethodPointcutAdvisor(interceptor);
        advisor.setMappedName(method);
        factory.addAdvisor(advisor);
        return factory.getProxy(bean.getClass().getClassLoader());
    }
}
