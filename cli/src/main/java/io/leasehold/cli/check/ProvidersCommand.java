package io.leasehold.cli.check;

import io.leasehold.Durations;
import io.leasehold.ProviderSettings.Setting;
import io.leasehold.cli.base.Arguments;
import io.leasehold.cli.base.BaseCommand;
import io.leasehold.cli.base.ExitCode;
import io.leasehold.spi.WriteLeaseProviderFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import picocli.CommandLine.Command;

/** {@code leasehold providers}: lists the installed providers, with their promises and settings. */
@Command(name = "providers", header = "List the providers that leasehold can use.", description = """
                Shows the promises that each provider can keep, and the settings that its URI can have: \
                SCHEME:…?name=value&other=value. A server may be configured so that it cannot keep a promise. 'leasehold \
                doctor URI' shows what it keeps.""")
public final class ProvidersCommand extends BaseCommand {

    @Override
    public Integer call() {
        for (WriteLeaseProviderFactory provider : WriteLeaseProviderFactory.installed()) {
            List<String> capabilities = provider.capabilities().stream()
                    .sorted()
                    .map(Arguments::nameOf)
                    .toList();
            if (json) {
                List<Map<String, Object>> settings = new ArrayList<>();
                provider.settings().forEach(setting -> settings.add(fields(setting)));
                Map<String, Object> fields = new LinkedHashMap<>();
                fields.put("scheme", provider.scheme());
                fields.put("aliases", new TreeSet<>(provider.aliases()));
                fields.put("description", provider.description());
                fields.put("capabilities", capabilities);
                fields.put("settings", settings);
                console.json(fields);
            } else {
                console.line(provider.scheme() + ":  " + provider.description());
                if (!provider.aliases().isEmpty()) {
                    console.line("  also      " + String.join(": ", new TreeSet<>(provider.aliases())) + ":");
                }
                console.line("  keeps     " + String.join(", ", capabilities));
                provider.settings().forEach(setting -> console.line("  setting   " + describe(setting)));
                console.line("");
            }
        }
        return ExitCode.OK;
    }

    private static Map<String, Object> fields(Setting<?> setting) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("name", setting.name());
        fields.put("description", setting.description());
        fields.put("form", setting.form());
        fields.put("default", defaultOf(setting));
        return fields;
    }

    private static String describe(Setting<?> setting) {
        String value = defaultOf(setting);
        return "%s  %s (%s; default %s)"
                .formatted(setting.name(), setting.description(), setting.form(), value.isEmpty() ? "none" : value);
    }

    /** The default as the user would type it. */
    private static String defaultOf(Setting<?> setting) {
        Object value = setting.defaultValue();
        if (value instanceof Duration duration) {
            return Durations.text(duration).replace(" ", "").replace("min", "m");
        }
        return value instanceof Enum<?> constant ? Arguments.nameOf(constant) : String.valueOf(value);
    }
}
