package io.leasehold.zookeeper;

import java.util.Set;
import java.util.stream.Stream;
import javax.security.auth.login.AppConfigurationEntry;
import javax.security.auth.login.Configuration;
import org.apache.zookeeper.client.ZKClientConfig;
import org.jspecify.annotations.Nullable;

/**
 * Spares ZooKeeper's client the reverse DNS lookups with which it finds the server's Kerberos principal. It makes them before each connection, even
 * without SASL, unless a principal is configured. So this names one wherever none will be used.
 *
 * <p>SASL stays on, and each connection decides again, because an application may install its JAAS configuration after it has opened the client.
 */
final class ClientConfiguration extends ZKClientConfig {

    private static final String UNUSED_PRINCIPAL = "zookeeper/unused";

    /** These lead to DIGEST-MD5. Any other module may log in to Kerberos. */
    private static final Set<String> PASSWORD_MODULES = Set.of(
            "org.apache.zookeeper.server.auth.DigestLoginModule",
            "org.apache.kafka.common.security.plain.PlainLoginModule");

    @Override
    public @Nullable String getProperty(String key) {
        String value = super.getProperty(key);
        return value == null && ZOOKEEPER_SERVER_PRINCIPAL.equals(key) && !mayUseKerberos() ? UNUSED_PRINCIPAL : value;
    }

    private boolean mayUseKerberos() {
        try {
            AppConfigurationEntry[] modules = Configuration.getConfiguration()
                    .getAppConfigurationEntry(getProperty(LOGIN_CONTEXT_NAME_KEY, LOGIN_CONTEXT_NAME_KEY_DEFAULT));
            return modules != null
                    && !Stream.of(modules)
                            .map(AppConfigurationEntry::getLoginModuleName)
                            .allMatch(PASSWORD_MODULES::contains);
        } catch (SecurityException | IllegalArgumentException e) {
            return false; // ZooKeeper's client takes both for a missing section
        }
    }
}
