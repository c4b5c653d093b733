package io.flotilla.cli;

import io.flotilla.FlotillaException;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Date;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.util.IPAddress;
import org.jspecify.annotations.Nullable;

/** A CA in a directory of PEM files. Existing files are never replaced. Not thread safe; every method blocks. */
public final class CertificateAuthority {
    private static final Duration VALIDITY = Duration.ofDays(365);
    private static final Duration AUTHORITY_VALIDITY = Duration.ofDays(3650);
    /** Servers begin to warn at the same time. */
    private static final Duration RENEW_BEFORE = Duration.ofDays(30);

    private static final String ROTATE =
            "create a new CA in an empty directory, and rotate as the manual's page on security says";

    private final Path directory;
    private final SecureRandom random = new SecureRandom();
    private final List<Path> written = new ArrayList<>();
    private final List<String> warnings = new ArrayList<>();
    private final Instant now;
    private final X500Name subject;
    private @Nullable KeyPair authority;

    /**
     * What has happened so far.
     *
     * @param written the new files
     * @param warnings problems with files that were kept, each with its remedy
     */
    public record Report(List<Path> written, List<String> warnings) {}

    private CertificateAuthority(Path directory, String subject, Instant now) {
        this.directory = directory;
        this.subject = new X500Name(subject);
        this.now = now;
    }

    /**
     * Reads the CA in a directory, or creates it.
     *
     * @param subject its distinguished name
     * @param now new certificates are valid from an hour before this time
     * @throws IOException if a file cannot be used, or if the CA has another name or has expired
     */
    public static CertificateAuthority open(Path directory, String subject, Instant now) throws IOException {
        CertificateAuthority opened = new CertificateAuthority(Files.createDirectories(directory), subject, now);
        opened.run(() -> opened.authority = opened.authority());
        return opened;
    }

    /**
     * Groups {@code ID=HOST} pairs by id, and adds {@code shared} to each.
     *
     * @throws FlotillaException.InvalidRequest if one is malformed
     */
    public static Map<String, List<String>> parseHosts(List<String> pairs, List<String> shared) {
        Map<String, List<String>> names = new LinkedHashMap<>();
        for (String pair : pairs) {
            String[] parts = pair.split("=", 2);
            if (parts.length < 2) {
                throw new FlotillaException.InvalidRequest("each server needs ID=HOST, not \"" + pair + "\"");
            }
            names.computeIfAbsent(parts[0], id -> new ArrayList<>()).add(parts[1]);
        }
        for (List<String> own : names.values()) {
            own.addAll(shared);
            for (String host : own) {
                if (!host.matches("(\\*\\.)?[A-Za-z0-9_-][A-Za-z0-9._-]*|[0-9a-fA-F.]*(:[0-9a-fA-F.]*){2,7}")) {
                    throw new FlotillaException.InvalidRequest(
                            "\"" + host + "\" must be a DNS name or an IP address, without a port");
                }
            }
        }
        return names;
    }

    /** @throws FlotillaException.InvalidRequest unless this can name a deployment, a certificate and its file */
    public static void requireName(String name) {
        if (!name.matches("[A-Za-z0-9._-]{1,64}")) {
            throw new FlotillaException.InvalidRequest(
                    "\"" + name + "\" is not 1 to 64 characters of A-Z a-z 0-9 . _ -");
        }
    }

    /** Writes {@code id.pem} and {@code id.key} for a host with these DNS names and IP addresses. */
    public void issueHost(String deployment, String id, List<String> hosts) throws IOException {
        run(() -> {
            Set<GeneralName> names = new LinkedHashSet<>(List.of(uri("flotilla://" + deployment + "/" + id)));
            hosts.forEach(host -> names.add(alternativeName(host)));
            issue(id, true, names.toArray(GeneralName[]::new));
        });
    }

    /** Writes {@code name.pem} and {@code name.key} for a client with these URIs. */
    public void issueClient(String name, List<String> uris) throws IOException {
        run(() ->
                issue(name, false, uris.stream().map(CertificateAuthority::uri).toArray(GeneralName[]::new)));
    }

    public Report report() {
        return new Report(List.copyOf(written), List.copyOf(warnings));
    }

    private interface Step {
        void run() throws IOException, GeneralSecurityException, OperatorCreationException;
    }

    private void run(Step step) throws IOException {
        try {
            step.run();
        } catch (GeneralSecurityException | OperatorCreationException | IllegalArgumentException e) {
            throw new IOException("certificates cannot be created in " + directory + ": " + e.getMessage(), e);
        }
    }

    private static GeneralName uri(String text) {
        return new GeneralName(GeneralName.uniformResourceIdentifier, text);
    }

    /** A certificate holds an absolute DNS name without its trailing dot. */
    private static GeneralName alternativeName(String host) {
        return IPAddress.isValid(host)
                ? new GeneralName(GeneralName.iPAddress, host)
                : new GeneralName(GeneralName.dNSName, host.replaceFirst("\\.$", ""));
    }

    private KeyPair authority() throws IOException, GeneralSecurityException, OperatorCreationException {
        if (Files.exists(directory.resolve("ca.pem"))) {
            PrivateKey key = readAuthorityKey();
            // During a rotation, the file has two.
            X509Certificate ca = authorities().stream()
                    .filter(each -> PemFiles.matches(key, each))
                    .findFirst()
                    .orElseThrow(() -> new IOException(directory.resolve("ca.key")
                            + " is not the key of a CA in ca.pem; copy that CA's key here"));
            if (!subject.equals(
                    X500Name.getInstance(ca.getSubjectX500Principal().getEncoded()))) {
                throw new IOException(directory + " has another CA; use an empty directory");
            }
            checkAuthority(ca.getNotAfter().toInstant());
            return new KeyPair(ca.getPublicKey(), key);
        }
        KeyPair keys = newKeys();
        sign(
                "ca",
                keys,
                keys,
                builder(subject, keys, AUTHORITY_VALIDITY)
                        .addExtension(Extension.basicConstraints, true, new BasicConstraints(0))
                        .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign)));
        return keys;
    }

    private void checkAuthority(Instant end) throws IOException {
        if (end.isBefore(now)) {
            throw new IOException("the CA " + directory.resolve("ca.pem") + " expired at " + end + "; " + ROTATE);
        }
        if (end.isBefore(now.plus(VALIDITY))) {
            warnings.add("the CA expires at " + end + ", before a new certificate would; " + ROTATE);
        }
    }

    private void verify(String name, GeneralName... wanted) {
        String remedy = "; delete it and " + name + ".key, and run this command again";
        try {
            problemsOf(name, wanted).forEach(problem -> warnings.add(name + ".pem " + problem + remedy));
        } catch (IOException | GeneralSecurityException e) {
            warnings.add(name + ".pem cannot be used: " + e.getMessage() + remedy);
        }
    }

    private List<String> problemsOf(String name, GeneralName... wanted) throws IOException, GeneralSecurityException {
        List<X509Certificate> chain = PemFiles.certificates(directory.resolve(name + ".pem"));
        X509Certificate kept = chain.get(0);
        List<String> problems = new ArrayList<>();
        Instant end = kept.getNotAfter().toInstant();
        if (end.isBefore(now.plus(RENEW_BEFORE))) {
            problems.add((end.isBefore(now) ? "expired at " : "expires at ") + end);
        }
        if (!PemFiles.leadsTo(chain, authorities())) {
            problems.add("was not issued by a CA in ca.pem");
        }
        if (!PemFiles.matches(PemFiles.key(directory.resolve(name + ".key")), kept)) {
            problems.add("does not match " + name + ".key");
        }
        GeneralNames names = GeneralNames.fromExtensions(
                new X509CertificateHolder(kept.getEncoded()).getExtensions(), Extension.subjectAlternativeName);
        List<GeneralName> present = names == null ? List.of() : List.of(names.getNames());
        if (!present.containsAll(List.of(wanted))) {
            problems.add("lacks one of the given names, or is for another deployment");
        }
        return problems;
    }

    private void issue(String name, boolean isHost, GeneralName... names)
            throws IOException, GeneralSecurityException, OperatorCreationException {
        if (Files.exists(directory.resolve(name + ".pem"))) {
            verify(name, names);
            return;
        }
        KeyPair keys = newKeys();
        X509v3CertificateBuilder certificate = builder(new X500Name("CN=" + name), keys, VALIDITY);
        KeyPurposeId[] purposes = {KeyPurposeId.id_kp_clientAuth, KeyPurposeId.id_kp_serverAuth};
        certificate.addExtension(
                Extension.extendedKeyUsage, false, new ExtendedKeyUsage(Arrays.copyOf(purposes, isHost ? 2 : 1)));
        if (names.length > 0) {
            certificate.addExtension(Extension.subjectAlternativeName, false, new GeneralNames(names));
        }
        sign(name, keys, Objects.requireNonNull(authority), certificate);
        verify(name, names);
    }

    private X509v3CertificateBuilder builder(X500Name owner, KeyPair keys, Duration validity) {
        Instant from = now.minus(Duration.ofHours(1));
        return new JcaX509v3CertificateBuilder(
                subject,
                new BigInteger(127, random),
                Date.from(from),
                Date.from(from.plus(validity)),
                owner,
                keys.getPublic());
    }

    private void sign(String name, KeyPair keys, KeyPair signer, X509v3CertificateBuilder certificate)
            throws IOException, GeneralSecurityException, OperatorCreationException {
        JcaX509ExtensionUtils ids = new JcaX509ExtensionUtils();
        certificate
                .addExtension(Extension.subjectKeyIdentifier, false, ids.createSubjectKeyIdentifier(keys.getPublic()))
                .addExtension(
                        Extension.authorityKeyIdentifier, false, ids.createAuthorityKeyIdentifier(signer.getPublic()));
        if (!write(name + ".key", pem("PRIVATE KEY", keys.getPrivate().getEncoded()), true)) {
            throw new IOException(
                    directory.resolve(name + ".key") + " exists without its certificate; delete it first");
        }
        write(
                name + ".pem",
                pem(
                        "CERTIFICATE",
                        certificate
                                .build(new JcaContentSignerBuilder("SHA256withECDSA").build(signer.getPrivate()))
                                .getEncoded()),
                false);
    }

    private static KeyPair newKeys() throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(new ECGenParameterSpec("secp256r1"));
        return generator.generateKeyPair();
    }

    private static String pem(String type, byte[] bytes) {
        return "-----BEGIN " + type + "-----\n"
                + Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(bytes) + "\n-----END " + type + "-----\n";
    }

    private List<X509Certificate> authorities() throws IOException {
        return PemFiles.certificates(directory.resolve("ca.pem"));
    }

    private PrivateKey readAuthorityKey() throws IOException {
        try {
            return PemFiles.key(directory.resolve("ca.key"));
        } catch (IOException e) {
            throw new IOException(e.getMessage() + "; copy the CA's key here, or " + ROTATE, e);
        }
    }

    /** Writes a file unless it exists, and returns whether it did. Only its owner can read a secret one. */
    public boolean write(String name, String text, boolean secret) throws IOException {
        Path file = directory.resolve(name);
        if (Files.exists(file)) {
            return false;
        }
        Files.writeString(
                Files.createFile(
                        file,
                        PosixFilePermissions.asFileAttribute(
                                PosixFilePermissions.fromString(secret ? "rw-------" : "rw-r--r--"))),
                text);
        return written.add(file);
    }
}
