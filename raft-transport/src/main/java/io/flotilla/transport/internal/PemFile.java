package io.flotilla.transport.internal;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.util.BouncyCastleUtil;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.security.interfaces.EdECPublicKey;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** The contents of one PEM file. Each refusal names this file and what it lacks, and never quotes a key. Immutable. */
public final class PemFile {
    private static final String CERTIFICATE = "CERTIFICATE";
    private static final String KEY = "PRIVATE KEY";
    private static final Pattern BEGIN = Pattern.compile("-BEGIN\\s([A-Z0-9 ]{1,40})");
    private static final Pattern END = Pattern.compile("-END\\s([A-Z0-9 ]{1,40})");
    private static final Pattern ONE_LINE = Pattern.compile("-BEGIN [A-Z0-9 ]{1,40}-++ *+[A-Za-z0-9+/]");
    private static final Pattern INDENTED = Pattern.compile("(?m)^[ \\t]++(-++(BEGIN|END) |[A-Za-z0-9+/]{60})");
    private static final Pattern ENCRYPTED = Pattern.compile("-BEGIN ENCRYPTED PRIVATE KEY|Proc-Type: *4,ENCRYPTED");

    /** Exposes Netty's PEM parser. Never instantiated. */
    private abstract static class Parser extends SslContext {
        static {
            NettyStatics.call(BouncyCastleUtil::isBcPkixAvailable);
        }

        static X509Certificate[] certificates(InputStream in) throws GeneralSecurityException {
            return toX509Certificates(in);
        }

        static PrivateKey key(InputStream in) throws GeneralSecurityException, IOException {
            return toPrivateKey(in, null);
        }
    }

    private final String name;
    private final String text;

    /** @param name how a refusal names the file, with its path */
    public PemFile(String name, byte[] bytes) {
        this.name = name;
        // RFC 7468 §2 allows spaces at the end of a line, but Netty's parser does not. Nor does it find a block that
        // cat has joined to a file without a final line feed.
        this.text = new String(bytes, ISO_8859_1)
                .replace("----------BEGIN", "-----\n-----BEGIN")
                .lines()
                .map(String::stripTrailing)
                .collect(Collectors.joining("\n", "", "\n"));
    }

    /**
     * Returns all certificates, at least one.
     *
     * @throws IOException if there is none, or one cannot be read
     */
    public X509Certificate[] certificates() throws IOException {
        X509Certificate[] read;
        try {
            read = Parser.certificates(bytes());
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            throw new IOException(name + " " + lackOf(CERTIFICATE), e);
        }
        // Netty's parser stops at a damaged block without an error.
        long blocks = Math.max(count(BEGIN, CERTIFICATE), count(END, CERTIFICATE));
        if (read.length < blocks) {
            throw new IOException(name + " has " + blocks + " certificates, but only " + read.length
                    + " can be read: it " + lackOf(CERTIFICATE));
        }
        return read;
    }

    /**
     * Returns the key, which is in PKCS#8, PKCS#1 or SEC1.
     *
     * @param certified the public key of its certificate
     * @throws IOException if there is none that can be used
     */
    public PrivateKey key(PublicKey certified) throws IOException {
        try {
            PrivateKey traditional = TraditionalKeys.read(text, certified);
            return traditional != null ? traditional : Parser.key(bytes());
        } catch (GeneralSecurityException | IOException | IllegalArgumentException e) {
            if (certified instanceof EdECPublicKey edwards
                    && count(BEGIN, KEY) > 0
                    && !ENCRYPTED.matcher(text).find()) {
                throw new IOException(
                        name + " cannot be used, because its certificate is for "
                                + edwards.getParams().getName()
                                + ", whose keys need Bouncy Castle; issue a certificate with an ECDSA or RSA key",
                        e);
            }
            String algorithm = certified.getAlgorithm();
            String other = algorithm.equals("RSA") ? "EC" : "RSA";
            throw new IOException(
                    count(BEGIN, other + " " + KEY) > 0
                            ? name + " has a key for " + other + ", but its certificate is for " + algorithm
                                    + "; use a matching certificate and key"
                            : describeMissingKey(),
                    e);
        }
    }

    /** The message for a file in which a parser has found no key. */
    public String describeMissingKey() {
        return name + " "
                + (ENCRYPTED.matcher(text).find()
                        ? "is encrypted, and no passphrase can be given; decrypt it with openssl pkey, into a file that only this user can read"
                        : lackOf(KEY));
    }

    /** Why no block with this label can be read, and the remedy. */
    private String lackOf(String label) {
        if (text.isBlank()) {
            return "is empty; copy the file again";
        } else if (!text.contains("-BEGIN") && text.replace("\0", "").contains("-BEGIN")) {
            return "is in UTF-16; save it as UTF-8";
        } else if (text.contains("-\\n") || text.contains("-\\r\\n")) {
            return "has the characters \\n in place of line breaks; replace each with a line break";
        } else if (ONE_LINE.matcher(text).find()) {
            return "lacks line breaks; put BEGIN and END on lines of their own, and remove the spaces between them";
        } else if (INDENTED.matcher(text).find()) {
            return "has indented lines; remove the white space at the start of each line";
        }
        long begins = count(BEGIN, label);
        long ends = count(END, label);
        if (begins != ends) {
            return "lacks the " + (begins < ends ? "BEGIN" : "END") + " line of a " + label
                    + " block; copy the file again";
        } else if (begins > 0) {
            return "has a " + label + " block whose contents are damaged or unsupported; copy the file again";
        }
        List<String> others = BEGIN.matcher(text)
                .results()
                .map(each -> each.group(1))
                .distinct()
                .limit(3)
                .toList();
        return "has no line -----BEGIN " + label + "-----"
                + (others.isEmpty()
                        ? ", so it is not PEM; convert DER or PKCS#12 with openssl, or decode Base64 text"
                        : ", only " + String.join(" and ", others) + "; name the file that has it");
    }

    private long count(Pattern marker, String label) {
        return marker.matcher(text)
                .results()
                .filter(each -> each.group(1).endsWith(label))
                .count();
    }

    private InputStream bytes() {
        return new ByteArrayInputStream(text.getBytes(ISO_8859_1));
    }
}
