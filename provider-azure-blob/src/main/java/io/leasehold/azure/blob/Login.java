package io.leasehold.azure.blob;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.azure.core.credential.AzureSasCredential;
import com.azure.core.http.policy.AzureSasCredentialPolicy;
import com.azure.core.http.policy.HttpPipelinePolicy;
import com.azure.storage.blob.BlobContainerClientBuilder;
import com.azure.storage.common.StorageSharedKeyCredential;
import com.azure.storage.common.policy.StorageSharedKeyCredentialPolicy;
import java.net.URLDecoder;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import reactor.core.publisher.Mono;

/**
 * What a key, a shared access signature or a connection string says. Each is checked here, because the SDK quotes and logs what it cannot parse.
 *
 * @param source where it comes from, for messages
 * @param account empty if it does not tell
 * @param endpoint empty if it does not tell
 * @param policy authorizes a request
 * @param expiry the end of a signature as it is written there, or empty
 */
record Login(String source, String account, String endpoint, HttpPipelinePolicy policy, String expiry) {

    private static final Pattern EXPIRY = Pattern.compile("(?:^|&)se=([0-9TZ:.-]+)(?:&|$)");
    private static final Pattern ACCOUNT_OF_HOST = Pattern.compile("https?://([a-z0-9]+)\\.(?:[a-z0-9]+\\.)?blob\\..*");

    static Login ofKey(String source, String account, String key) {
        if (!account.matches("[a-z0-9]{3,24}")) {
            throw new IllegalArgumentException("the key in " + source
                    + " needs the name of its account, which has 3 to 24 lower-case letters and digits");
        }
        if (key.length() % 4 != 0 || !key.matches("[A-Za-z0-9+/]+={0,2}")) {
            throw new IllegalArgumentException(source + " has no account key; needed: the whole key, in Base64");
        }
        return new Login(
                source,
                account,
                "",
                new StorageSharedKeyCredentialPolicy(new StorageSharedKeyCredential(account, key)),
                "");
    }

    /** Takes the token, or the URL that the portal shows beside it. */
    static Login ofSas(String source, String text) {
        String sas = text.substring(text.indexOf('?') + 1).replace("+", "%2B");
        if (!sas.matches("[\\w.~%&=:,/-]+")
                || !sas.matches("(.*&)?sig=[^&].*")
                || sas.matches(".*%(?!\\p{XDigit}{2}).*")) {
            throw new IllegalArgumentException(
                    source + " has no shared access signature; needed: the whole token, with its fields sv and sig");
        }
        Matcher expiry = EXPIRY.matcher(URLDecoder.decode(sas, UTF_8));
        return new Login(
                source,
                accountOf(text),
                accountOf(text).isEmpty() ? "" : text.replaceFirst("(?s)https?://([^/?]+).*", "https://$1"),
                new AzureSasCredentialPolicy(new AzureSasCredential(sas), false),
                expiry.find() ? expiry.group(1) : "");
    }

    static Login ofConnectionString(String source, String text) {
        Map<String, String> fields = fields(source, text);
        if (Boolean.parseBoolean(fields.get("UseDevelopmentStorage"))) {
            return ofEmulator(source, fields.getOrDefault("DevelopmentStorageProxyUri", "http://127.0.0.1"));
        }
        String key = fields.getOrDefault("AccountKey", "");
        String sas = fields.getOrDefault("SharedAccessSignature", "");
        if (key.isEmpty() == sas.isEmpty()) {
            throw new IllegalArgumentException(source + " needs either AccountKey or SharedAccessSignature");
        }
        String endpoint = fields.getOrDefault("BlobEndpoint", "");
        String account = fields.getOrDefault("AccountName", accountOf(endpoint));
        if (!account.matches("[a-z0-9]{0,24}") || (account + endpoint).isEmpty()) {
            throw new IllegalArgumentException(
                    source + " needs a BlobEndpoint, or an AccountName of lower-case letters and digits");
        }
        if (endpoint.isEmpty()) {
            endpoint = fields.getOrDefault("DefaultEndpointsProtocol", "https").toLowerCase(Locale.ROOT) + "://"
                    + account + ".blob." + fields.getOrDefault("EndpointSuffix", "core.windows.net");
        }
        Login secret = key.isEmpty() ? ofSas(source, sas) : ofKey(source, account, key);
        return new Login(source, account, endpoint, secret.policy, secret.expiry);
    }

    private static Map<String, String> fields(String source, String text) {
        Map<String, String> fields = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        for (String field : text.split(";", -1)) {
            String[] pair = field.split("=", 2);
            if (!field.isBlank() && (pair.length < 2 || fields.put(pair[0].strip(), pair[1].strip()) != null)) {
                throw new IllegalArgumentException(
                        source + " is malformed; needed: Name=value between semicolons, each name once");
            }
        }
        return fields;
    }

    private static String accountOf(String url) {
        Matcher host = ACCOUNT_OF_HOST.matcher(url);
        return host.matches() ? host.group(1) : "";
    }

    /** The SDK knows the account and the key that every emulator has. */
    private static Login ofEmulator(String source, String host) {
        StorageSharedKeyCredential key =
                StorageSharedKeyCredential.getSharedKeyCredentialFromPipeline(new BlobContainerClientBuilder()
                        .connectionString("UseDevelopmentStorage=true")
                        .httpClient(unused -> Mono.empty())
                        .buildClient()
                        .getHttpPipeline());
        String endpoint = host.replaceFirst("(:\\d+)?/?$", "") + ":10000/" + key.getAccountName();
        return new Login(source, key.getAccountName(), endpoint, new StorageSharedKeyCredentialPolicy(key), "");
    }
}
