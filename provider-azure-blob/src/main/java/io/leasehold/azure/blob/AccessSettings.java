package io.leasehold.azure.blob;

import io.leasehold.ProviderSettings;
import io.leasehold.ProviderSettings.Setting;
import io.leasehold.Tls;
import java.util.List;

/** The settings that say where the account is and how to log in. Leases and manifests share them. No value is a secret. */
final class AccessSettings {

    static final Setting<Identity> IDENTITY = Setting.choice(
            "identity",
            Identity.NONE,
            "Logs in with the managed identity of the host, or with the workload identity of the pod.");
    static final Setting<String> CLIENT_ID =
            Setting.text("client-id", "", "The client id of a user-assigned identity; AZURE_CLIENT_ID if not given.");
    static final Setting<String> CONNECTION_STRING_FILE =
            Setting.text("connection-string-file", "", "A file with a connection string.");
    static final Setting<String> ACCOUNT_KEY_FILE =
            Setting.text("account-key-file", "", "A file with a key of the storage account.");
    static final Setting<String> SAS_FILE =
            Setting.text("sas-file", "", "A file with a shared access signature (SAS).");
    static final Setting<String> ENDPOINT = Setting.text(
            "endpoint",
            "",
            "Another address of the account than Azure's, such as http://127.0.0.1:10000/devstoreaccount1.");

    static final List<Setting<?>> CREDENTIALS = List.of(IDENTITY, CONNECTION_STRING_FILE, ACCOUNT_KEY_FILE, SAS_FILE);
    static final List<Setting<?>> ALL =
            List.of(IDENTITY, CLIENT_ID, CONNECTION_STRING_FILE, ACCOUNT_KEY_FILE, SAS_FILE, ENDPOINT, Tls.CA);

    /** Who gives the client its tokens for Microsoft Entra ID. */
    enum Identity {
        NONE,
        MANAGED,
        WORKLOAD
    }

    private AccessSettings() {}

    /** Returns the names of those candidates that do not have their default. */
    static List<String> given(ProviderSettings settings, List<Setting<?>> candidates) {
        return candidates.stream()
                .filter(setting -> !settings.get(setting).equals(setting.defaultValue()))
                .map(Setting::name)
                .toList();
    }

    static void requireNone(ProviderSettings settings, List<Setting<?>> candidates, String reason) {
        List<String> given = given(settings, candidates);
        if (!given.isEmpty()) {
            throw new IllegalArgumentException("setting '" + given.get(0) + "' is given, but " + reason);
        }
    }
}
