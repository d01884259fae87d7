package io.leasehold.spring.boot;

import io.leasehold.LeaseClient;
import java.util.List;
import javax.sql.DataSource;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Prunes the gates of fenced transactions, if the application names prefixes. */
@Configuration(proxyBeanMethods = false)
class GatePruningConfiguration {

    /** It has no condition, because Spring's conditions do not see a list in YAML. Without prefixes it does nothing. */
    @Bean
    GatePruner leaseholdGatePruner(
            LeaseholdProperties properties, ObjectProvider<LeaseClient> client, ListableBeanFactory beans) {
        List<String> prefixes = properties.gatePrunePrefixes();
        if (!prefixes.isEmpty() && !PropertiesCheck.hasGate(beans)) {
            throw new IllegalStateException(
                    "leasehold.gate-prune-prefixes is set, but there is no gate to prune; set leasehold.fenced-transactions=true");
        }
        return new GatePruner(
                prefixes,
                properties.gatePruneInterval(),
                client::getObject,
                () -> beans.getBeansOfType(DataSource.class));
    }
}
