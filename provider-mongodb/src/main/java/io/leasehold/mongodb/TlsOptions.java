package io.leasehold.mongodb;

import com.mongodb.connection.SslSettings;
import io.leasehold.ProviderSettings;
import io.leasehold.Tls;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Reads the settings for TLS under Leasehold's names and under those of {@code mongosh}, whose files the Java driver would ignore. */
final class TlsOptions {

    static final Set<String> NAMES = MongoUri.names("""
            ssl sslInvalidHostNameAllowed tls tlsAllowInvalidCertificates tlsAllowInvalidHostnames tlsCAFile
            tlsCertificateKeyFile tlsInsecure""");

    private final Map<String, String> options;
    private final boolean isOn;
    private final Optional<Tls> custom;

    TlsOptions(ProviderSettings settings, Map<String, String> options) {
        this.options = options;
        ProviderSettings translated = translate(settings);
        boolean isCustom = !translated.others(List.of()).isEmpty()
                || translated.sslContext().isPresent();
        List<Boolean> switches = Stream.of(
                        flag("tls", settings.get(MongoProviderFactory.TLS)), flag("tls"), flag("ssl"))
                .flatMap(Optional::stream)
                .toList();
        if (switches.contains(false) && (isCustom || switches.contains(true))) {
            throw new IllegalArgumentException(
                    "TLS is switched off, but another setting asks for it; needed: one of the two");
        }
        this.isOn = switches.isEmpty() ? isCustom || settings.scheme().equals(MongoUri.SRV) : switches.get(0);
        this.custom = isCustom ? Optional.of(Tls.required(translated)) : Optional.empty();
    }

    /** Without settings of ours, the driver takes the JVM's trust store and key store. */
    void applyTo(SslSettings.Builder driver) {
        driver.enabled(isOn);
        custom.ifPresent(tls -> driver.context(tls.context()));
    }

    /** The builder refuses a setting that is given under both names. */
    private ProviderSettings translate(ProviderSettings settings) {
        ProviderSettings.Builder ours = ProviderSettings.of(settings.scheme());
        settings.sslContext().ifPresent(ours::sslContext);
        settings.others(List.of()).forEach((name, value) -> {
            if (name.startsWith("tls-")) {
                ours.set(name, value);
            }
        });
        Optional.ofNullable(options.get("tlsCAFile")).ifPresent(file -> ours.set(Tls.CA.name(), file));
        Optional.ofNullable(options.get("tlsCertificateKeyFile"))
                .ifPresent(file -> ours.set(Tls.CERT.name(), file).set(Tls.KEY.name(), file));
        if (isSet("tlsAllowInvalidCertificates")) {
            ours.set(Tls.VERIFY.name(), "none");
        } else if (isSet("tlsAllowInvalidHostnames") || isSet("sslInvalidHostNameAllowed") || isSet("tlsInsecure")) {
            ours.set(Tls.VERIFY.name(), "ca"); // the Java driver checks the certificate in spite of tlsInsecure, too
        }
        return ours.build();
    }

    private boolean isSet(String name) {
        return flag(name).orElse(false);
    }

    private Optional<Boolean> flag(String name) {
        return flag(name, options.getOrDefault(name, ""));
    }

    private static Optional<Boolean> flag(String name, String value) {
        return switch (value.toLowerCase(Locale.ROOT)) {
            case "" -> Optional.empty();
            case "true", "on", "yes", "1" -> Optional.of(true);
            case "false", "off", "no", "0" -> Optional.of(false);
            default -> throw new IllegalArgumentException("setting '" + name + "' is invalid; needed: true or false");
        };
    }
}
