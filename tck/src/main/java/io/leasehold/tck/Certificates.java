package io.leasehold.tck;

import io.leasehold.tck.internal.harness.Unchecked;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

/**
 * An authority for tests that need TLS. It signs certificates for servers and clients on this host, which are valid for two days.
 * Uses the JDK's keytool.
 */
public final class Certificates {

    private static final String PASSWORD = "password";

    private final Path directory;
    private final Path store;

    private Certificates(Path directory) {
        this.directory = directory;
        this.store = directory.resolve("keys.p12");
    }

    /**
     * Makes an authority.
     *
     * @param directory for its files; made if it is missing
     * @return the authority, which nobody else trusts
     */
    public static Certificates in(Path directory) {
        Certificates made = new Certificates(directory);
        Unchecked.call(() -> Files.createDirectories(directory));
        made.generate("ca", "-ext", "bc:c");
        made.write("ca", false);
        return made;
    }

    /** {@return a PEM file with the authority's certificate, which others have to trust} */
    public Path authority() {
        return fileOf("ca");
    }

    /**
     * Signs a certificate for 127.0.0.1 and localhost, for servers and clients.
     *
     * @param name of its owner; a name that was used before gets a new certificate in the same file
     * @return a PEM file with the certificate and its private key
     */
    public Path issue(String name) {
        if (Files.exists(fileOf(name))) {
            keytool("-delete", "-alias", name);
        }
        generate(name, "-signer", "ca", "-ext", "san=ip:127.0.0.1,dns:localhost", "-ext", "eku=serverAuth,clientAuth");
        write(name, true);
        return fileOf(name);
    }

    private Path fileOf(String name) {
        return directory.resolve(name + ".pem");
    }

    private void generate(String name, String... options) {
        List<String> arguments = new ArrayList<>(List.of("-genkeypair", "-alias", name, "-dname", "CN=" + name));
        arguments.addAll(List.of("-keyalg", "EC", "-groupname", "secp256r1", "-validity", "2"));
        arguments.addAll(List.of(options));
        keytool(arguments.toArray(String[]::new));
    }

    private void keytool(String... arguments) {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "keytool").toString());
        command.addAll(List.of("-J-XX:TieredStopAtLevel=1", "-J-XX:+UseSerialGC"));
        command.addAll(List.of(arguments));
        command.addAll(List.of("-keystore", store.toString(), "-storepass", PASSWORD, "-storetype", "PKCS12"));
        Process process = Unchecked.call(new ProcessBuilder(command).redirectErrorStream(true)::start);
        byte[] output = Unchecked.call(process.getInputStream()::readAllBytes);
        if (Unchecked.call(process::waitFor) != 0) {
            throw new IllegalStateException(
                    String.join(" ", command) + ": " + new String(output, StandardCharsets.UTF_8));
        }
    }

    private void write(String name, boolean withKey) {
        try {
            KeyStore keys = KeyStore.getInstance(store.toFile(), PASSWORD.toCharArray());
            String text = pem("CERTIFICATE", keys.getCertificate(name).getEncoded());
            if (withKey) {
                text += pem(
                        "PRIVATE KEY", keys.getKey(name, PASSWORD.toCharArray()).getEncoded());
            }
            Files.writeString(fileOf(name), text);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    private static String pem(String label, byte[] content) {
        String lines = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(content);
        return "-----BEGIN " + label + "-----\n" + lines + "\n-----END " + label + "-----\n";
    }
}
