package io.flotilla.example.kv.security;

import io.flotilla.example.kv.api.Role;
import java.io.ByteArrayInputStream;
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
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.PKCS8EncodedKeySpec;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Date;
import java.util.List;
import java.util.Map;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.util.IPAddress;

/** Creates a CA, certificates for nodes and clients, and an auth file. Existing files are never replaced. */
public final class TrialCertificates {
    private static final Duration VALIDITY = Duration.ofDays(365);
    private static final X500Name AUTHORITY = new X500Name("CN=flotilla-kv trial CA");

    private final Path directory;
    private final SecureRandom random = new SecureRandom();
    private final List<Path> written = new ArrayList<>();

    private TrialCertificates(Path directory) {
        this.directory = directory;
    }

    /**
     * Writes whatever is missing, so a later call adds nodes to the same CA.
     *
     * @param nodes the DNS name or IP address of each node, by host id
     * @return the files that were written
     */
    public static List<Path> create(Path directory, String deployment, Map<String, String> nodes) throws IOException {
        TrialCertificates files = new TrialCertificates(Files.createDirectories(directory));
        try {
            files.create(deployment, nodes);
        } catch (GeneralSecurityException | OperatorCreationException | IllegalArgumentException e) {
            throw new IOException("certificates cannot be created in " + directory + ": " + e.getMessage(), e);
        }
        return files.written;
    }

    private void create(String deployment, Map<String, String> nodes)
            throws IOException, GeneralSecurityException, OperatorCreationException {
        KeyPair authority = authority();
        for (Map.Entry<String, String> node : nodes.entrySet()) {
            String host = node.getValue();
            issue(
                    node.getKey(),
                    authority,
                    new GeneralName(
                            GeneralName.uniformResourceIdentifier, "flotilla://" + deployment + "/" + node.getKey()),
                    new GeneralName(IPAddress.isValid(host) ? GeneralName.iPAddress : GeneralName.dNSName, host));
        }
        StringBuilder rules = new StringBuilder("# ROLE token NAME SECRET, or ROLE cert COMMON_NAME\n");
        for (Role role : List.of(Role.READ, Role.WRITE, Role.ADMIN)) {
            String name = "client-" + role.word();
            issue(name, authority);
            write(name + ".token", new BigInteger(160, random).setBit(160).toString(Character.MAX_RADIX) + "\n", true);
            rules.append(role.word() + " token " + name + " "
                            + AccessRules.hash(Files.readString(directory.resolve(name + ".token"))
                                    .strip()) + "\n")
                    .append(role.word() + " cert " + name + "\n");
        }
        write("auth.conf", rules.toString(), false);
    }

    private KeyPair authority() throws IOException, GeneralSecurityException, OperatorCreationException {
        if (Files.exists(directory.resolve("ca.pem"))) {
            X509Certificate ca = (X509Certificate) CertificateFactory.getInstance("X.509")
                    .generateCertificate(new ByteArrayInputStream(readPem("ca.pem")));
            if (!AUTHORITY.equals(
                    X500Name.getInstance(ca.getSubjectX500Principal().getEncoded()))) {
                throw new IOException(directory + " has another CA; use an empty directory");
            }
            return new KeyPair(
                    ca.getPublicKey(),
                    KeyFactory.getInstance("EC").generatePrivate(new PKCS8EncodedKeySpec(readPem("ca.key"))));
        }
        KeyPair keys = newKeys();
        sign(
                "ca",
                keys,
                keys,
                builder(AUTHORITY, keys)
                        .addExtension(Extension.basicConstraints, true, new BasicConstraints(0))
                        .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign)));
        return keys;
    }

    private void issue(String name, KeyPair authority, GeneralName... names)
            throws IOException, GeneralSecurityException, OperatorCreationException {
        if (Files.exists(directory.resolve(name + ".pem"))) {
            return;
        }
        KeyPair keys = newKeys();
        X509v3CertificateBuilder certificate = builder(new X500Name("CN=" + name), keys);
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

    private X509v3CertificateBuilder builder(X500Name subject, KeyPair keys) {
        Instant from = Instant.now().minus(Duration.ofHours(1));
        return new JcaX509v3CertificateBuilder(
                AUTHORITY,
                new BigInteger(127, random),
                Date.from(from),
                Date.from(from.plus(VALIDITY)),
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

    private byte[] readPem(String name) throws IOException {
        return Base64.getMimeDecoder()
                .decode(Files.readString(directory.resolve(name)).replaceAll("-----[A-Z ]+-----", ""));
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
