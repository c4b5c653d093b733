package io.flotilla.example.kv.security;

import io.flotilla.example.kv.api.Role;
import io.flotilla.server.TextFile;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.PKCS8EncodedKeySpec;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Date;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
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

/** Creates a CA, certificates for nodes and clients, and an auth file. Existing files are never replaced. */
public final class TrialCertificates {
    private static final Duration VALIDITY = Duration.ofDays(365);
    private static final Duration AUTHORITY_VALIDITY = Duration.ofDays(3650);
    private static final String ROTATE = "create a new CA in an empty directory, and rotate as in docs/security.md";
    private static final X500Name AUTHORITY = new X500Name("CN=flotilla-kv trial CA");

    private final Path directory;
    private final SecureRandom random = new SecureRandom();
    private final List<Path> written = new ArrayList<>();
    private final List<String> warnings = new ArrayList<>();
    private final Instant now;

    /**
     * The result of {@link #create}.
     *
     * @param written the new files
     * @param warnings problems with files that were kept, each with its remedy
     */
    public record Report(List<Path> written, List<String> warnings) {}

    private TrialCertificates(Path directory, Instant now) {
        this.directory = directory;
        this.now = now;
    }

    /**
     * Writes whatever is missing, so a later call adds nodes to the same CA. Blocks.
     *
     * @param nodes the DNS names and IP addresses of each node, by host id
     * @param now new certificates are valid from an hour before this time
     * @throws IOException if a file cannot be used, or if the CA has expired
     */
    public static Report create(Path directory, String deployment, Map<String, List<String>> nodes, Instant now)
            throws IOException {
        TrialCertificates files = new TrialCertificates(Files.createDirectories(directory), now);
        try {
            files.create(deployment, nodes);
        } catch (GeneralSecurityException | OperatorCreationException | IllegalArgumentException e) {
            throw new IOException("certificates cannot be created in " + directory + ": " + e.getMessage(), e);
        }
        return new Report(files.written, files.warnings);
    }

    private void create(String deployment, Map<String, List<String>> nodes)
            throws IOException, GeneralSecurityException, OperatorCreationException {
        KeyPair authority = authority();
        for (Map.Entry<String, List<String>> node : nodes.entrySet()) {
            Set<GeneralName> names = new LinkedHashSet<>();
            names.add(new GeneralName(
                    GeneralName.uniformResourceIdentifier, "flotilla://" + deployment + "/" + node.getKey()));
            node.getValue().forEach(host -> names.add(alternativeName(host)));
            issue(node.getKey(), authority, names.toArray(GeneralName[]::new));
        }
        StringBuilder rules = new StringBuilder("# ROLE token NAME SECRET, or ROLE cert COMMON_NAME\n");
        for (Role role : List.of(Role.READ, Role.WRITE, Role.ADMIN)) {
            String name = "client-" + role.label();
            issue(name, authority);
            write(name + ".token", new BigInteger(160, random).setBit(160).toString(Character.MAX_RADIX) + "\n", true);
            rules.append(role.label() + " token " + name + " "
                            + AccessRules.hash(TextFile.read(directory.resolve(name + ".token"))
                                    .strip()) + "\n")
                    .append(role.label() + " cert " + name + "\n");
        }
        write("auth.conf", rules.toString(), false);
    }

    /** A certificate holds an absolute DNS name without its trailing dot. */
    private static GeneralName alternativeName(String host) {
        return IPAddress.isValid(host)
                ? new GeneralName(GeneralName.iPAddress, host)
                : new GeneralName(GeneralName.dNSName, host.replaceFirst("\\.$", ""));
    }

    private KeyPair authority() throws IOException, GeneralSecurityException, OperatorCreationException {
        if (Files.exists(directory.resolve("ca.pem"))) {
            X509Certificate ca = readCertificate("ca.pem");
            if (!AUTHORITY.equals(
                    X500Name.getInstance(ca.getSubjectX500Principal().getEncoded()))) {
                throw new IOException(directory + " has another CA; use an empty directory");
            }
            checkAuthority(ca.getNotAfter().toInstant());
            return new KeyPair(
                    ca.getPublicKey(),
                    KeyFactory.getInstance("EC").generatePrivate(new PKCS8EncodedKeySpec(readPem("ca.key"))));
        }
        KeyPair keys = newKeys();
        sign(
                "ca",
                keys,
                keys,
                builder(AUTHORITY, keys, AUTHORITY_VALIDITY)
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

    private void checkKept(String name, GeneralName... wanted) throws IOException, GeneralSecurityException {
        X509Certificate kept = readCertificate(name + ".pem");
        String remedy = "; delete it and " + name + ".key, and run this command again";
        if (kept.getNotAfter().toInstant().isBefore(now)) {
            warnings.add(name + ".pem expired at " + kept.getNotAfter().toInstant() + remedy);
        }
        GeneralNames names = GeneralNames.fromExtensions(
                new X509CertificateHolder(kept.getEncoded()).getExtensions(), Extension.subjectAlternativeName);
        List<GeneralName> present = names == null ? List.of() : List.of(names.getNames());
        if (!present.containsAll(List.of(wanted))) {
            warnings.add(name + ".pem lacks one of the given names, or is for another deployment" + remedy);
        }
    }

    private void issue(String name, KeyPair authority, GeneralName... names)
            throws IOException, GeneralSecurityException, OperatorCreationException {
        if (Files.exists(directory.resolve(name + ".pem"))) {
            checkKept(name, names);
            return;
        }
        KeyPair keys = newKeys();
        X509v3CertificateBuilder certificate = builder(new X500Name("CN=" + name), keys, VALIDITY);
        KeyPurposeId[] purposes = {KeyPurposeId.id_kp_clientAuth, KeyPurposeId.id_kp_serverAuth};
        certificate.addExtension(
                Extension.extendedKeyUsage,
                false,
                new ExtendedKeyUsage(Arrays.copyOf(purposes, names.length == 0 ? 1 : 2)));
        if (names.length > 0) {
            certificate.addExtension(Extension.subjectAlternativeName, false, new GeneralNames(names));
        }
        sign(name, keys, authority, certificate);
    }

    private X509v3CertificateBuilder builder(X500Name subject, KeyPair keys, Duration validity) {
        Instant from = now.minus(Duration.ofHours(1));
        return new JcaX509v3CertificateBuilder(
                AUTHORITY,
                new BigInteger(127, random),
                Date.from(from),
                Date.from(from.plus(validity)),
                subject,
                keys.getPublic());
    }

    private void sign(String name, KeyPair keys, KeyPair authority, X509v3CertificateBuilder certificate)
            throws IOException, GeneralSecurityException, OperatorCreationException {
        JcaX509ExtensionUtils ids = new JcaX509ExtensionUtils();
        certificate
                .addExtension(Extension.subjectKeyIdentifier, false, ids.createSubjectKeyIdentifier(keys.getPublic()))
                .addExtension(
                        Extension.authorityKeyIdentifier,
                        false,
                        ids.createAuthorityKeyIdentifier(authority.getPublic()));
        if (!write(name + ".key", pem("PRIVATE KEY", keys.getPrivate().getEncoded()), true)) {
            throw new IOException(
                    directory.resolve(name + ".key") + " exists without its certificate; delete it first");
        }
        write(
                name + ".pem",
                pem(
                        "CERTIFICATE",
                        certificate
                                .build(new JcaContentSignerBuilder("SHA256withECDSA").build(authority.getPrivate()))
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

    private X509Certificate readCertificate(String name) throws IOException {
        return PemFile.certificates(directory.resolve(name))[0];
    }

    private byte[] readPem(String name) throws IOException {
        return Base64.getMimeDecoder()
                .decode(TextFile.read(directory.resolve(name)).replaceAll("-----[A-Z ]+-----", ""));
    }

    private boolean write(String name, String text, boolean secret) throws IOException {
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
