package io.flotilla.transport.internal;

import io.flotilla.spi.TransportException;
import io.flotilla.transport.NettyTransportConfig;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.NoSuchAlgorithmException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.time.Instant;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Optional;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * The validated contents of the PEM files of {@link NettyTransportConfig.TlsFiles}: the key matches the certificate,
 * and the chain is within its validity period.
 *
 * @param chain this host's certificate first
 * @param end the earliest expiry in the chain
 */
@SuppressWarnings("ArrayRecordComponent") // the arrays are never modified
public record CertificateFiles(X509Certificate[] authorities, X509Certificate[] chain, PrivateKey key, Instant end) {
    /** For key stores that stay in memory. PKCS12 would spend tens of milliseconds on encrypting each key. */
    public static final String KEY_STORE_TYPE = "JKS";

    private static final byte[] SIGNED = {1, 2, 3};
    private static final int MAX_FILE_BYTES = 4 << 20;

    /**
     * Reads and validates the files.
     *
     * @throws TransportException naming the file that cannot be used
     */
    static CertificateFiles read(NettyTransportConfig.TlsFiles files, Instant now) throws TransportException {
        PemFile ca = open("tls.ca", files.ca());
        PemFile certificate = open("the certificate file", files.certificate());
        PemFile key = open("tls.key", files.key());
        try {
            X509Certificate[] chain = certificate.certificates();
            Instant end = checkedExpiry(files.certificate(), chain, now);
            PrivateKey secret = key.key(chain[0].getPublicKey());
            if (!keyMatches(secret, chain[0].getPublicKey())) {
                throw new TransportException(
                        "tls.key " + files.key() + " is not the key of the certificate in " + files.certificate()
                                + " (of " + chain[0].getSubjectX500Principal() + ", which expires at " + end
                                + "): use a matching certificate and key",
                        null);
            }
            return new CertificateFiles(ca.certificates(), chain, secret, end);
        } catch (IOException e) {
            throw new TransportException(String.valueOf(e.getMessage()), e);
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            throw unusable(files, e);
        }
    }

    /**
     * Returns when the CA that issued this host's chain expires; empty if it is not among the authorities. Other CAs
     * are ignored, because a file may still hold one that was replaced.
     */
    Optional<Instant> caExpiry() {
        return Arrays.stream(authorities)
                .filter(authority -> Arrays.stream(chain).anyMatch(each -> isIssuedBy(each, authority)))
                .map(authority -> authority.getNotAfter().toInstant())
                .max(Comparator.naturalOrder());
    }

    private static boolean isIssuedBy(X509Certificate certificate, X509Certificate authority) {
        if (!certificate.getIssuerX500Principal().equals(authority.getSubjectX500Principal())) {
            return false;
        }
        try {
            certificate.verify(authority.getPublicKey());
            return true;
        } catch (GeneralSecurityException e) {
            return false; // another CA with the same name
        }
    }

    /** Why a peer with these authorities would refuse the chain; null if it would not. */
    @Nullable
    String distrust() {
        try {
            trustManager().checkClientTrusted(chain, chain[0].getPublicKey().getAlgorithm());
            return null;
        } catch (GeneralSecurityException | IOException e) {
            return String.valueOf(e.getMessage());
        }
    }

    /** A JDK trust manager that trusts only these authorities. */
    public X509ExtendedTrustManager trustManager() throws GeneralSecurityException, IOException {
        KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
        store.load(null, null);
        for (int i = 0; i < authorities.length; i++) {
            store.setCertificateEntry(Integer.toString(i), authorities[i]);
        }
        TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init(store);
        for (TrustManager each : factory.getTrustManagers()) {
            if (each instanceof X509ExtendedTrustManager manager) {
                return manager;
            }
        }
        throw new NoSuchAlgorithmException("this JVM has no trust manager for X.509");
    }

    /** The error for files that were read, but whose key the TLS provider refuses. */
    public static TransportException unusable(NettyTransportConfig.TlsFiles files, Exception cause) {
        return new TransportException(
                "tls.key " + files.key() + " cannot be used for TLS 1.3 with its certificate: " + cause.getMessage()
                        + "; issue a certificate with an ECDSA or RSA key",
                cause);
    }

    private static Instant checkedExpiry(Path file, X509Certificate[] chain, Instant now) throws TransportException {
        Instant first = Instant.MAX;
        for (X509Certificate each : chain) {
            String problem = OwnCertificate.validityProblem(each, now);
            if (problem != null) {
                throw new TransportException("the certificate file " + file + ": " + problem, null);
            }
            Instant end = each.getNotAfter().toInstant();
            first = end.isBefore(first) ? end : first;
        }
        return first;
    }

    /** Tests the key pair with a signature. Returns true for key algorithms that cannot be tested. */
    private static boolean keyMatches(PrivateKey key, PublicKey certified) throws GeneralSecurityException {
        String algorithm = switch (certified.getAlgorithm()) {
            case "RSA" -> "SHA256withRSA";
            case "EC" -> "SHA256withECDSA";
            default -> null;
        };
        if (algorithm == null) {
            return true;
        }
        PrivateKey same; // the key, converted to the JDK's own class whichever provider parsed it
        try {
            same = KeyFactory.getInstance(certified.getAlgorithm())
                    .generatePrivate(new PKCS8EncodedKeySpec(key.getEncoded()));
        } catch (InvalidKeySpecException e) {
            return false; // the keys use different algorithms
        }
        Signature signing = Signature.getInstance(algorithm);
        signing.initSign(same);
        signing.update(SIGNED);
        Signature confirming = Signature.getInstance(algorithm);
        confirming.initVerify(certified);
        confirming.update(SIGNED);
        return confirming.verify(signing.sign());
    }

    private static PemFile open(String what, Path path) throws TransportException {
        if (!Files.isRegularFile(path) || !Files.isReadable(path)) {
            throw new TransportException(what + " is not a readable file: " + path, null);
        }
        try (InputStream in = Files.newInputStream(path)) {
            byte[] bytes = in.readNBytes(MAX_FILE_BYTES + 1);
            if (bytes.length > MAX_FILE_BYTES) {
                throw new TransportException(
                        what + " is larger than " + MAX_FILE_BYTES + " bytes, so it is no PEM file: " + path, null);
            }
            return new PemFile(what + " " + path, bytes);
        } catch (IOException e) {
            throw new TransportException(what + " cannot be read: " + path + ": " + e, e);
        }
    }
}
