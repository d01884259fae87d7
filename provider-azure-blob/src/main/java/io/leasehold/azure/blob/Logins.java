package io.leasehold.azure.blob;

import io.leasehold.ProviderSettings;
import io.leasehold.ProviderSettings.Setting;
import io.leasehold.TextFile;
import java.io.IOException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

/** Finds the secret that the settings or the environment name. It never falls back to an identity, which would ask the network. */
final class Logins {

    private Logins() {}

    /** Reads a file at each call. */
    static Login find(ProviderSettings settings, Map<String, String> environment) {
        String account = Location.of(settings).account();
        Parser key = (source, text) -> Login.ofKey(source, account, text);
        return inFile(settings, AccessSettings.CONNECTION_STRING_FILE, Login::ofConnectionString)
                .or(() -> inFile(settings, AccessSettings.ACCOUNT_KEY_FILE, key))
                .or(() -> inFile(settings, AccessSettings.SAS_FILE, Login::ofSas))
                .or(() -> inVariable(environment, "AZURE_STORAGE_CONNECTION_STRING", Login::ofConnectionString))
                .or(() -> inVariable(environment, "AZURE_STORAGE_KEY", key))
                .or(() -> inVariable(environment, "AZURE_STORAGE_SAS_TOKEN", Login::ofSas))
                .orElseThrow(() -> new IllegalArgumentException(
                        "'" + settings + "' has no credentials; needed: identity=managed, identity=workload,"
                                + " connection-string-file, account-key-file or sas-file, or one of the variables"
                                + " AZURE_STORAGE_CONNECTION_STRING, AZURE_STORAGE_KEY and AZURE_STORAGE_SAS_TOKEN"));
    }

    private interface Parser {
        Login parse(String source, String text);
    }

    private static Optional<Login> inFile(ProviderSettings settings, Setting<String> setting, Parser parser) {
        String file = settings.get(setting);
        if (file.isEmpty()) {
            return Optional.empty();
        }
        String source = "the file of '" + setting.name() + "'";
        try {
            return Optional.of(parser.parse(source, ProviderSettings.strip(TextFile.read(Path.of(file)))));
        } catch (IOException | InvalidPathException e) {
            // without the cause, which quotes the value
            boolean mayBeSecret = file.matches("(?s).*=.*|[A-Za-z0-9+/]{80,}");
            throw new IllegalArgumentException(
                    !mayBeSecret && e instanceof IOException unreadable
                            ? "setting '" + setting.name() + "' is '" + file + "', which cannot be read: "
                                    + TextFile.reason(unreadable)
                            : source + " cannot be read; needed: the name of a file, not the secret itself");
        }
    }

    private static Optional<Login> inVariable(Map<String, String> environment, String name, Parser parser) {
        return Optional.of(ProviderSettings.strip(environment.getOrDefault(name, "")))
                .filter(text -> !text.isEmpty())
                .map(text -> parser.parse(name, text));
    }
}
