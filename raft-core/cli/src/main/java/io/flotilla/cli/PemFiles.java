package io.flotilla.cli;

import io.flotilla.server.settings.TextFile;
import io.flotilla.transport.internal.PemFile;
import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.stream.Collectors;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.openssl.PEMKeyPair;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.openssl.jcajce.JcaPEMKeyConverter;

/** Reads and compares the certificates and keys in PEM files. */
final class PemFiles {
    private PemFiles() {}

    /** Returns at least one. */
    static List<X509Certificate> certificates(Path file) throws IOException {
        return List.of(pemOf(file, text(file)).certificates());
    }

    /** Uses Bouncy Castle, because the key may not be that of any certificate at hand. */
    static PrivateKey key(Path file) throws IOException {
        String text = text(file);
        try (PEMParser parser = new PEMParser(new StringReader(text))) {
            for (Object block = parser.readObject(); block != null; block = parser.readObject()) {
                if ((block instanceof PEMKeyPair pair ? pair.getPrivateKeyInfo() : block)
                        instanceof PrivateKeyInfo key) {
                    return new JcaPEMKeyConverter().getPrivateKey(key);
                }
            }
        } catch (IOException | IllegalStateException e) {
            throw new IOException(pemOf(file, text).describeMissingKey(), e);
        }
        throw new IOException(pemOf(file, text).describeMissingKey());
    }

    private static PemFile pemOf(Path file, String text) {
        return new PemFile(file.toString(), text.getBytes(StandardCharsets.UTF_8));
    }

    static boolean matches(PrivateKey key, X509Certificate certificate) {
        try {
            Signature signature = Signature.getInstance(
                    switch (key.getAlgorithm()) {
                        case "EC", "ECDSA" -> "SHA256withECDSA";
                        case "RSA" -> "SHA256withRSA";
                        default -> key.getAlgorithm();
                    });
            signature.initSign(key);
            byte[] signed = signature.sign();
            signature.initVerify(certificate.getPublicKey());
            return signature.verify(signed);
        } catch (GeneralSecurityException e) {
            return false; // the algorithms differ
        }
    }

    /**
     * Whether each certificate is signed by the next, up to one that an authority has signed. Ignores validity periods.
     */
    static boolean leadsTo(List<X509Certificate> chain, List<X509Certificate> authorities) {
        X509Certificate first = chain.get(0);
        return authorities.stream().anyMatch(each -> isIssuedBy(first, each))
                || (chain.size() > 1
                        && isIssuedBy(first, chain.get(1))
                        && leadsTo(chain.subList(1, chain.size()), authorities));
    }

    private static boolean isIssuedBy(X509Certificate certificate, X509Certificate issuer) {
        try {
            certificate.verify(issuer.getPublicKey());
            return certificate.getIssuerX500Principal().equals(issuer.getSubjectX500Principal());
        } catch (GeneralSecurityException e) {
            return false;
        }
    }

    private static String text(Path file) throws IOException {
        if (!Files.exists(file)) {
            throw new IOException(file + " is missing");
        }
        try {
            return TextFile.read(file)
                    .lines()
                    .map(String::strip)
                    .collect(Collectors.joining("\n"))
                    .strip();
        } catch (IOException e) {
            throw new IOException(file + " cannot be read as PEM text: " + e.getMessage(), e);
        }
    }
}
