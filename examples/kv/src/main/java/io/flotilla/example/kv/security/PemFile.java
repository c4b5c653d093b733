package io.flotilla.example.kv.security;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.flotilla.server.settings.TextFile;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Reads PEM files. RFC 7468 §2 allows spaces at the end of a line, but the parsers of Netty and the JDK do not. */
final class PemFile {
    private PemFile() {}

    /** Returns the contents without trailing spaces, and with a line feed between blocks that cat has joined. */
    static InputStream open(Path file) throws IOException {
        String text = new String(TextFile.readBytes(file), ISO_8859_1)
                .replace("----------BEGIN", "-----\n-----BEGIN")
                .lines()
                .map(String::stripTrailing)
                .collect(Collectors.joining("\n", "", "\n"));
        // The parsers would drop an incomplete block without an error.
        if (count(text, "-BEGIN ") != count(text, "-END ")) {
            throw new IOException(
                    "the TLS file " + file + " has a PEM block without its BEGIN or END line; copy it again");
        }
        return new ByteArrayInputStream(text.getBytes(ISO_8859_1));
    }

    private static long count(String text, String marker) {
        return Pattern.compile(marker).matcher(text).results().count();
    }

    /** Returns at least one certificate. */
    static X509Certificate[] certificates(Path file) throws IOException {
        try {
            X509Certificate[] found = CertificateFactory.getInstance("X.509")
                    .generateCertificates(open(file))
                    .toArray(X509Certificate[]::new);
            if (found.length == 0) {
                throw new CertificateException("the file is empty");
            }
            return found;
        } catch (CertificateException e) {
            throw new IOException(file + " holds no PEM certificate: " + e.getMessage(), e);
        }
    }
}
