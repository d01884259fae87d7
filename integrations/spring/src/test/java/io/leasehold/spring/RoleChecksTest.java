package io.leasehold.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.LeaseClient;
import jakarta.annotation.security.RolesAllowed;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.aopalliance.intercept.MethodInvocation;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.Advisor;
import org.springframework.aop.Pointcut;
import org.springframework.aop.support.NameMatchMethodPointcut;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Role;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.security.access.AccessDeniedException;
import org.springframework.security.access.annotation.Secured;
import org.springframework.security.access.prepost.PreAuthorize;
import org.springframework.security.access.prepost.PreFilter;
import org.springframework.security.authentication.TestingAuthenticationToken;
import org.springframework.security.authorization.AuthorityAuthorizationManager;
import org.springframework.security.authorization.AuthorizationDecision;
import org.springframework.security.authorization.method.AuthorizationManagerBeforeMethodInterceptor;
import org.springframework.security.config.annotation.method.configuration.EnableGlobalMethodSecurity;
import org.springframework.security.config.annotation.method.configuration.EnableMethodSecurity;
import org.springframework.security.core.annotation.AnnotationTemplateExpressionDefaults;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Which security checks are tried before the lease although the caller is in a transaction. Each check here denies the call. */
class RoleChecksTest {

    private Instance instance;

    @EnableMethodSecurity(securedEnabled = true, jsr250Enabled = true)
    static class Application {
        @Bean
        static AnnotationTemplateExpressionDefaults templates() {
            return new AnnotationTemplateExpressionDefaults();
        }

        @Bean
        @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
        static Advisor ownCheck() {
            NameMatchMethodPointcut methods = new NameMatchMethodPointcut();
            methods.setMappedName("ownInterceptor*");
            return new AuthorizationManagerBeforeMethodInterceptor(
                    methods, AuthorityAuthorizationManager.<MethodInvocation>hasRole("ADMIN"));
        }
    }

    @Retention(RetentionPolicy.RUNTIME)
    @PreAuthorize("hasRole('{value}')")
    @interface HasRole {
        String value();
    }

    public static class Methods {
        @Secured("ROLE_ADMIN")
        @Leased("k")
        public void secured() {}

        @RolesAllowed("ADMIN")
        @Leased("k")
        public void rolesAllowed() {}

        @PreAuthorize("hasRole('A') or hasAnyRole('B', 'C') || hasAuthority('D') or hasAnyAuthority('E')")
        @Leased("k")
        public void roles() {}

        @PreAuthorize("isAuthenticated() and !fullyAuthenticated or isAnonymous() or isRememberMe() or denyAll")
        @Leased("k")
        public void logins() {}

        @HasRole("ADMIN")
        @Leased("k")
        public void template() {}

        @Secured("ROLE_ADMIN")
        @PreAuthorize("@text.length() > 0")
        @Leased("k")
        public void roleBesideABean() {}

        @Secured("ROLE_USER")
        @PreAuthorize("@text.isEmpty()")
        @Leased("k")
        public void beanBesideARole() {}

        @PreAuthorize("hasRole('USER') and @text.isEmpty()")
        @Leased("k")
        public void roleAndBean() {}

        @PreAuthorize("hasRole(@text)")
        @Leased("k")
        public void roleOfABean() {}

        @PreAuthorize("hasPermission(1, 'bill', 'pay')")
        @Leased("k")
        public void evaluator() {}

        @PreAuthorize("principal.empty")
        @Leased("k")
        public void principal() {}

        @Leased("k")
        public void ownInterceptor() {}

        @PreFilter("@text.isEmpty()")
        @PreAuthorize("hasRole('ADMIN')")
        @Leased("k")
        public void filtered(List<String> items) {}

        @PreAuthorize("hasRole('USER')")
        @Leased("k")
        public void ownInterceptorBesideARole() {}
    }

    public interface Service {
        void run();
    }

    @PreAuthorize("hasRole('ADMIN')")
    static class ForAdmins implements Service {
        @Override
        @Leased("k")
        public void run() {}
    }

    @PreAuthorize("@text.isEmpty()")
    static class ForOwners implements Service {
        @Override
        @Leased("k")
        public void run() {}
    }

    private void start(Class<?> security) {
        SecurityContextHolder.getContext().setAuthentication(new TestingAuthenticationToken("ann", "", "ROLE_USER"));
        instance = Instance.of(
                UUID.randomUUID().toString(),
                context -> {
                    context.registerBean("text", String.class, () -> "ADMIN");
                    context.registerBean("forAdmins", ForAdmins.class);
                    context.registerBean("forOwners", ForOwners.class);
                },
                security,
                Methods.class);
    }

    @AfterEach
    void stop() {
        if (instance != null) {
            instance.close();
        }
        SecurityContextHolder.clearContext();
    }

    private boolean asksForTheKey(String method) throws Exception {
        return asksForTheKey(() -> ReflectionUtils.invokeMethod(
                ClassUtils.getMethod(Methods.class, method), instance.bean(Methods.class)));
    }

    private boolean asksForTheKey(Runnable call) throws Exception {
        TransactionTemplate transaction =
                new TransactionTemplate(new DataSourceTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:")));
        assertThatThrownBy(() -> transaction.executeWithoutResult(status -> call.run()))
                .isInstanceOf(AccessDeniedException.class);
        return instance.bean(LeaseClient.class).inspect("k").isPresent();
    }

    @ParameterizedTest
    @ValueSource(strings = {"secured", "rolesAllowed", "roles", "logins", "template", "roleBesideABean"})
    void aPureRoleCheckIsTriedEarly(String method) throws Exception {
        start(Application.class);
        assertThat(asksForTheKey(method)).isFalse();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "beanBesideARole",
                "roleAndBean",
                "roleOfABean",
                "evaluator",
                "principal",
                "ownInterceptor",
                "ownInterceptorBesideARole"
            })
    void anyOtherMayRead(String method) throws Exception {
        start(Application.class);
        assertThat(asksForTheKey(method)).isTrue();
    }

    @SuppressWarnings("deprecation") // why: applications still use it
    @EnableGlobalMethodSecurity(prePostEnabled = true, securedEnabled = true)
    static class OneInterceptor {}

    @Test
    void theOneInterceptorOfGlobalMethodSecurityIsJudgedByTheAnnotations() throws Exception {
        start(OneInterceptor.class);
        assertThat(asksForTheKey("secured")).isFalse();
        assertThat(asksForTheKey("roles")).isFalse();
        assertThat(asksForTheKey("roleAndBean")).isTrue();
        instance.close();
        start(OneInterceptor.class);
        assertThat(asksForTheKey(() -> instance.bean(Methods.class).filtered(new ArrayList<>())))
                .isTrue();
    }

    @Test
    void anInterceptorThatAppliesToEveryMethodIsNoRoleCheck() throws Exception {
        start(Everywhere.class);
        assertThat(asksForTheKey("ownInterceptor")).isTrue();
    }

    @EnableMethodSecurity
    static class Everywhere {
        @Bean
        @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
        static Advisor ownCheck() {
            return new AuthorizationManagerBeforeMethodInterceptor(
                    Pointcut.TRUE, (user, call) -> new AuthorizationDecision(!(call.getThis() instanceof Methods)));
        }
    }

    @Test
    void twoImplementationsOfAMethodAreToldApart() throws Exception {
        start(Application.class);
        assertThat(asksForTheKey(instance.bean("forAdmins", Service.class)::run))
                .isFalse();
        assertThat(asksForTheKey(instance.bean("forOwners", Service.class)::run))
                .isTrue();
    }
}
