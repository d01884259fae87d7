package io.leasehold.compatibility;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.leasehold.ProviderSettings.Setting;
import io.leasehold.spi.WriteLeaseProviderFactory;
import java.io.IOException;
import java.net.URL;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;

/** Lists URI schemes, their settings, and the properties of the Spring starter. */
final class SettingsSurface {

    private SettingsSurface() {}

    static Collection<String> ofProviders() {
        List<String> lines = new ArrayList<>();
        for (WriteLeaseProviderFactory factory : WriteLeaseProviderFactory.installed()) {
            lines.add(factory.scheme() + ": scheme");
            factory.aliases().forEach(alias -> lines.add(factory.scheme() + ": also the scheme " + alias));
            for (Setting<?> setting : factory.settings()) {
                lines.add(factory.scheme() + ": " + setting.name());
                if (setting.defaultValue() instanceof Enum<?> choice) {
                    for (Enum<?> value : choice.getDeclaringClass().getEnumConstants()) {
                        lines.add(factory.scheme() + ": " + setting.name() + " can be " + value.name());
                    }
                }
            }
        }
        return lines;
    }

    /** From the metadata that the build generates. The properties below a map are accessors in the Java API. */
    static Collection<String> ofSpring() throws IOException {
        List<String> lines = new ArrayList<>();
        ClassLoader loader = SettingsSurface.class.getClassLoader();
        for (URL url : Collections.list(loader.getResources("META-INF/spring-configuration-metadata.json"))) {
            try (var metadata = url.openStream()) {
                for (JsonNode property : new ObjectMapper().readTree(metadata).path("properties")) {
                    String name = property.path("name").asText();
                    if (name.startsWith("leasehold.")) {
                        lines.add(name + ": " + property.path("type").asText());
                        if (property.has("defaultValue")) {
                            lines.add(name + ": default " + property.get("defaultValue"));
                        }
                    }
                }
            }
        }
        return lines;
    }
}
