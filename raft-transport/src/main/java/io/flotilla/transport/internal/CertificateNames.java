package io.flotilla.transport.internal;

import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;

/**
 * Verifies certificates for the host names that the JDK rejects: names with an underscore, which are common for
 * containers, and absolute names with a trailing dot. An application can use it for its own TLS clients. Thread safe.
 */
public final class CertificateNames {
    private static final Integer DNS_NAME = 2;

    private CertificateNames() {}

    /** Returns whether a DNS name needs {@link #verify} in place of the JDK's endpoint identification. */
    public static boolean needsOwnCheck(String name) {
        return name.indexOf(':') < 0 && (name.indexOf('_') >= 0 || name.endsWith("."));
    }

    /**
     * Checks that a certificate is for a DNS name. Case and a trailing dot are ignored, and a wildcard stands for the
     * first label. The caller must validate the certificate's chain.
     *
     * @throws CertificateException if no subject alternative name matches
     */
    public static void verify(X509Certificate certificate, String name) throws CertificateException {
        Collection<List<?>> names = certificate.getSubjectAlternativeNames();
        if (names == null
                || names.stream()
                        .noneMatch(each -> DNS_NAME.equals(each.get(0))
                                && each.get(1) instanceof String pattern
                                && matches(withoutDot(pattern), withoutDot(name)))) {
            throw new CertificateException("No subject alternative DNS name matching " + name + " found.");
        }
    }

    private static boolean matches(String pattern, String name) {
        int dot = name.indexOf('.');
        return pattern.equalsIgnoreCase(name)
                || (dot > 0 && pattern.startsWith("*.") && pattern.substring(1).equalsIgnoreCase(name.substring(dot)));
    }

    private static String withoutDot(String name) {
        return name.endsWith(".") ? name.substring(0, name.length() - 1) : name;
    }
}
