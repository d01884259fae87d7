package io.leasehold;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** The certificates and private keys in a PEM file. The message of an {@link IOException} says what is wrong with the file, without its content. */
final class Pem {

    private static final Pattern SECTION =
            Pattern.compile("-----BEGIN ([A-Z0-9 ]+)-----((?:[^-]++|-(?!-))*+)-----END \\1-----");

    private static final int SEQUENCE = 0x30;
    private static final int OCTET_STRING = 0x04;
    private static final byte[] VERSION_0 = {0x02, 0x01, 0x00};

    private final List<MatchResult> sections;

    private Pem(List<MatchResult> sections) {
        this.sections = sections;
    }

    static Pem read(Path file) throws IOException {
        return new Pem(SECTION.matcher(TextFile.readAscii(file)).results().toList());
    }

    /** At least one. */
    List<Certificate> certificates() throws IOException {
        List<Certificate> certificates = new ArrayList<>();
        for (MatchResult section : labelled("(X509 )?CERTIFICATE", "'BEGIN CERTIFICATE'")) {
            try {
                certificates.add(CertificateFactory.getInstance("X.509")
                        .generateCertificate(new ByteArrayInputStream(content(section))));
            } catch (CertificateException e) {
                throw new IOException("its certificate " + (certificates.size() + 1) + " is damaged", e);
            }
        }
        return certificates;
    }

    /** The first private key, which is in the form PKCS #8, PKCS #1 or SEC 1. */
    PrivateKey privateKey(PublicKey ofCertificate) throws IOException {
        List<MatchResult> keys = labelled(
                "(RSA |EC |ENCRYPTED )?PRIVATE KEY",
                "'BEGIN PRIVATE KEY', 'BEGIN RSA PRIVATE KEY' or 'BEGIN EC PRIVATE KEY'");
        MatchResult key = keys.stream().filter(Pem::isPkcs8).findFirst().orElse(keys.get(0));
        if (key.group(1).startsWith("ENCRYPTED") || key.group(2).contains("Proc-Type:")) {
            throw new IOException("its key is encrypted; decrypt it with 'openssl pkey'");
        }
        String algorithm = ofCertificate.getAlgorithm();
        byte[] pkcs8 = isPkcs8(key)
                ? content(key)
                : der(SEQUENCE, VERSION_0, algorithmOf(ofCertificate), der(OCTET_STRING, content(key)));
        try {
            return KeyFactory.getInstance(algorithm).generatePrivate(new PKCS8EncodedKeySpec(pkcs8));
        } catch (GeneralSecurityException e) {
            throw new IOException(
                    "its 'BEGIN " + key.group(1) + "' is damaged, or is not the " + algorithm
                            + " key of the certificate",
                    e);
        }
    }

    private static boolean isPkcs8(MatchResult key) {
        return key.group(1).equals("PRIVATE KEY");
    }

    private List<MatchResult> labelled(String labels, String needed) throws IOException {
        List<MatchResult> found = sections.stream()
                .filter(section -> section.group(1).matches(labels))
                .toList();
        if (found.isEmpty()) {
            throw new IOException("it is no PEM file with " + needed + " and its END line");
        }
        return found;
    }

    private static byte[] content(MatchResult section) throws IOException {
        try {
            return Base64.getMimeDecoder().decode(section.group(2));
        } catch (IllegalArgumentException e) {
            throw new IOException("its 'BEGIN " + section.group(1) + "' is not followed by Base64", e);
        }
    }

    /** The AlgorithmIdentifier, which names the curve too. It is the first element of an encoded public key. */
    private static byte[] algorithmOf(PublicKey key) {
        byte[] info = key.getEncoded();
        int start = headerSize(info, 0);
        int header = headerSize(info, start);
        int length = header == 2 ? info[start + 1] : new BigInteger(1, info, start + 2, header - 2).intValueExact();
        return Arrays.copyOfRange(info, start, start + header + length);
    }

    /** The size of the tag and the length of the DER element at this offset. */
    private static int headerSize(byte[] der, int offset) {
        return der[offset + 1] >= 0 ? 2 : 2 + (der[offset + 1] & 0x7F);
    }

    private static byte[] der(int tag, byte[]... parts) {
        int length = Arrays.stream(parts).mapToInt(part -> part.length).sum();
        int lengthBytes = (Integer.SIZE - Integer.numberOfLeadingZeros(length) + 7) / 8;
        ByteArrayOutputStream element = new ByteArrayOutputStream();
        element.write(tag);
        if (length < 0x80) {
            element.write(length);
        } else {
            element.write(0x80 | lengthBytes);
            for (int i = lengthBytes - 1; i >= 0; i--) {
                element.write(length >>> (8 * i));
            }
        }
        Arrays.stream(parts).forEach(element::writeBytes);
        return element.toByteArray();
    }
}
