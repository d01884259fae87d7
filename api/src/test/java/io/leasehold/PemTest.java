package io.leasehold;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PublicKey;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PemTest {

    @TempDir
    Path directory;

    private static KeyPair keys(String algorithm, int size) throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance(algorithm);
        generator.initialize(size);
        return generator.generateKeyPair();
    }

    private static String section(String label, byte[] content) {
        return "-----BEGIN %s-----\n%s\n-----END %1$s-----\n"
                .formatted(label, Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(content));
    }

    private Pem read(byte[] content) throws IOException {
        return Pem.read(Files.write(directory.resolve("key.pem"), content));
    }

    /** The older form is the end of the PKCS #8 form, behind a header of this size. */
    @ParameterizedTest
    @CsvSource({"RSA, 2048, 26", "EC, 256, 28", "EC, 384, 25", "EC, 521, 25"})
    void everyFormOfAKeyIsTheSameKeyHoweverItWasSaved(String algorithm, int size, int header) throws Exception {
        KeyPair keys = keys(algorithm, size);
        byte[] pkcs8 = keys.getPrivate().getEncoded();
        String older = section(algorithm + " PRIVATE KEY", Arrays.copyOfRange(pkcs8, header, pkcs8.length));
        for (String pem : List.of(section("PRIVATE KEY", pkcs8), section("EC PARAMETERS", new byte[3]) + older)) {
            for (byte[] saved : List.of(
                    pem.getBytes(UTF_8),
                    ("\uFEFF" + pem.replace("\n", " \r\n\r\n  ")).getBytes(UTF_8),
                    pem.getBytes(UTF_16),
                    ("friendlyName: José\n" + pem).getBytes(ISO_8859_1))) {
                assertThat(read(saved).privateKey(keys.getPublic())).isEqualTo(keys.getPrivate());
            }
        }
    }

    @Test
    void anEncryptedKeyIsNamedAsSuch() throws Exception {
        PublicKey certified = keys("EC", 256).getPublic();
        for (String pem : List.of(
                section("ENCRYPTED PRIVATE KEY", new byte[9]),
                section("EC PRIVATE KEY", new byte[9])
                        .replaceFirst("\n", "\nProc-Type: 4,ENCRYPTED\nDEK-Info: AES-128-CBC,00\n\n"))) {
            assertThatIOException()
                    .isThrownBy(() -> read(pem.getBytes(UTF_8)).privateKey(certified))
                    .withMessage("its key is encrypted; decrypt it with 'openssl pkey'");
        }
    }

    @Test
    void aLargeFileAndAKeyInPlaceOfItsFileAreRefused() {
        assertThatIOException()
                .isThrownBy(() -> read(new byte[TextFile.MAX_SIZE + 1]))
                .withMessageContaining("1 MiB");
        ProviderSettings pasted = ProviderSettings.of("x")
                .set("tls-ca", section("PRIVATE KEY", new byte[9]))
                .build();
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Tls.required(pasted))
                .withMessage("setting 'tls-ca' is the content of a PEM file; needed: the name of the file");
    }
}
