package io.leasehold.spring;

import java.lang.reflect.Modifier;
import org.aopalliance.intercept.MethodInterceptor;
import org.springframework.aop.framework.AopConfigException;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.support.NameMatchMethodPointcutAdvisor;

/** Intercepts one method of a bean of somebody else. */
final class BeanProxies {

    private BeanProxies() {}

    /** The proxy has the bean's class if that can be extended, and else its interfaces. */
    static Object intercept(Object bean, String method, MethodInterceptor interceptor) {
        if (!Modifier.isFinal(bean.getClass().getModifiers())) {
            try {
                return proxy(bean, method, interceptor, true);
            } catch (AopConfigException e) {
                // such as a class with only private constructors
            }
        }
        return proxy(bean, method, interceptor, false);
    }

    private static Object proxy(Object bean, String method, MethodInterceptor interceptor, boolean extendsClass) {
        NameMatchMethodPointcutAdvisor advisor = new NameMatchMethodPointcutAdvisor(interceptor);
        advisor.setMappedName(method);
        ProxyFactory factory = new ProxyFactory(bean);
        factory.setProxyTargetClass(extendsClass);
        factory.addAdvisor(advisor);
        return factory.getProxy(bean.getClass().getClassLoader());
    }
}
