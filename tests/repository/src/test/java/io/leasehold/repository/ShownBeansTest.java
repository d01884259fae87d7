package io.leasehold.repository;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.AnnotatedBeanDefinitionReader;
import org.springframework.context.annotation.ConfigurationClassPostProcessor;
import org.springframework.core.io.DefaultResourceLoader;
import org.springframework.core.type.classreading.CachingMetadataReaderFactory;

/** Checks that no bean of a document makes one of Spring Boot's back off. It evaluates all auto-configurations of the class path, and creates no bean of the application. */
class ShownBeansTest {

    /** Micronaut has a {@code @Bean} too, inside a {@code @Factory}. */
    private static final Pattern DECLARES_A_BEAN = Pattern.compile(
            "(?s)\\A(?!@Factory).*@(Bean|Component|Configuration|Repository|Service|(Rest)?Controller(Advice)?)\\b");

    private static final CachingMetadataReaderFactory CLASS_FILES =
            new CachingMetadataReaderFactory(new DefaultResourceLoader());
    private static final List<String> OF_BOOT = beansWith(Stream.of());

    @TempDir
    Path directory;

    @EnableAutoConfiguration
    static class Application {}

    @Test
    void noDocumentDisplacesABeanUnlessItSaysSo() throws Exception {
        List<String> checked = new ArrayList<>();
        for (Path document : DocumentedCodeTest.documents().toList()) {
            String text = Files.readString(document);
            List<String> blocks = PageCode.blocksIn(text).stream()
                    .filter(DECLARES_A_BEAN.asPredicate())
                    .toList();
            if (!blocks.isEmpty()) {
                boolean saysSo = text.contains("`@EnableTransactionManagement` replaces");
                assertThat(displacedBy(blocks))
                        .filteredOn(bean -> !(saysSo && bean.contains("$EnableTransactionManagementConfiguration")))
                        .as("the beans that %s displaces", document)
                        .isEmpty();
                checked.add(document.getFileName().toString());
            }
        }
        assertThat(checked).contains("fence-mongodb.md", "message-listeners.md", "spring-boot.md");
    }

    @Test
    void theLockRegistryDisplacesNothing() throws Exception {
        String registry = PageCode.inline("migrate-from-other-locks", "new LeaseLockRegistry");
        assertThat(displacedBy(
                        List.of("@Bean LeaseLockRegistry locks(LeaseClient leases) { return " + registry + "; }")))
                .isEmpty();
    }

    @Test
    void aBeanThatTakesThePlaceAndTheNameOfBootsIsNoticed() throws Exception {
        assertThat(displacedBy(List.of("@Bean FencedMongoTransactions transactionManager() { return null; }")))
                .anyMatch(bean -> bean.startsWith("transactionManager of "));
    }

    private List<String> displacedBy(List<String> blocks) throws Exception {
        Class<?> page = PageCode.ofBlocks(blocks).with("""
                import jakarta.jms.ConnectionFactory;
                import org.springframework.dao.DataAccessResourceFailureException;
                import org.springframework.transaction.TransactionException;
                import org.springframework.web.client.RestClientException;
                static class JpaSystemException extends RuntimeException {} // JPA is not on this class path
                interface Shop { void ship(String order); void book(String payment); }
                """).compile(directory);
        assertThat(DrillInstance.componentsOf(page))
                .as("the components of %s", blocks)
                .hasSizeGreaterThanOrEqualTo(blocks.size());
        List<String> beans = beansWith(DrillInstance.componentsOf(page)
                .filter(type -> !type.isAnnotationPresent(SpringBootApplication.class)));
        return OF_BOOT.stream().filter(bean -> !beans.contains(bean)).toList();
    }

    private static List<String> beansWith(Stream<Class<?>> components) {
        DefaultListableBeanFactory beans = new DefaultListableBeanFactory();
        AnnotatedBeanDefinitionReader reader = new AnnotatedBeanDefinitionReader(beans);
        components.forEach(type -> {
            beans.setBeanClassLoader(type.getClassLoader());
            reader.register(type);
        });
        reader.register(Application.class);
        ConfigurationClassPostProcessor configurations = new ConfigurationClassPostProcessor();
        configurations.setMetadataReaderFactory(CLASS_FILES);
        configurations.postProcessBeanDefinitionRegistry(beans);
        // Spring Boot registers its default for proxies in this later step
        beans.getBean("forceAutoProxyCreatorToUseClassProxying", BeanFactoryPostProcessor.class)
                .postProcessBeanFactory(beans);
        return Stream.of(beans.getBeanDefinitionNames())
                .map(name -> name + " of " + beans.getBeanDefinition(name).getFactoryBeanName())
                .toList();
    }
}
