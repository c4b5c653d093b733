package io.flotilla.transport.internal;

import io.flotilla.transport.NettyTransportConfig;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes the certificates that a host or a client may present as its own.
 *
 * @param hostId null for a client, which may have any name
 */
public record OwnCertificate(
        PeerCertificate.Rule rule, @Nullable String hostId) {
    private static final String SERVER_AUTH = "1.3.6.1.5.5.7.3.1";
    private static final String CLIENT_AUTH = "1.3.6.1.5.5.7.3.2";
    private static final String ANY_USAGE = "2.5.29.37.0";

    /** For a client without {@code clientNameOf}: every certificate that is not a host's. */
    public static OwnCertificate ofUnnamedClient(NettyTransportConfig.TlsManagers managers) {
        PeerCertificate.Rule hosts = PeerCertificate.ruleOf(managers);
        return new OwnCertificate(
                certificate -> {
                    try {
                        return hosts.of(certificate);
                    } catch (SSLPeerUnverifiedException e) {
                        return new PeerCertificate.Identity("", true);
                    }
                },
                null);
    }

    public boolean isClient() {
        return hostId == null;
    }

    /** Returns the holder of a certificate if it is somebody else; null if the certificate is this side's own. */
    public PeerCertificate.@Nullable Identity otherHolder(X509Certificate certificate)
            throws SSLPeerUnverifiedException {
        PeerCertificate.Identity holder = rule.of(certificate);
        boolean own = holder.isClient() ? isClient() : holder.name().equals(hostId);
        return own ? null : holder;
    }

    /** Returns why a certificate is not valid now; null if it is. */
    public static @Nullable String validityProblem(X509Certificate certificate, Instant now) {
        Instant begin = certificate.getNotBefore().toInstant();
        Instant end = certificate.getNotAfter().toInstant();
        if (!now.isAfter(end) && !now.isBefore(begin)) {
            return null;
        }
        return "the certificate of " + certificate.getSubjectX500Principal()
                + (now.isAfter(end) ? " expired at " + end : " is not valid before " + begin) + ", and it is "
                + now.truncatedTo(ChronoUnit.SECONDS)
                + " now: renew it, or correct the clock";
    }

    /** Returns why a certificate's extended key usage forbids the accepting or the dialling end, or null. */
    @Nullable
    public String usageProblem(X509Certificate certificate, boolean server) {
        String subject = "the certificate of " + certificate.getSubjectX500Principal();
        List<String> usages;
        try {
            usages = certificate.getExtendedKeyUsage();
        } catch (CertificateParsingException e) {
            return subject + " has an unreadable extendedKeyUsage: " + e.getMessage();
        }
        if (usages == null || usages.contains(ANY_USAGE) || usages.contains(server ? SERVER_AUTH : CLIENT_AUTH)) {
            return null;
        }
        return subject + " does not allow " + (server ? "serverAuth" : "clientAuth")
                + ": issue it with extendedKeyUsage=" + (isClient() ? "clientAuth" : "serverAuth,clientAuth");
    }

    /** The ends that this side takes: true for the accepting one, false for the dialling one. */
    public List<Boolean> ends() {
        return isClient() ? List.of(false) : List.of(true, false);
    }

    @Override
    public String toString() {
        return hostId == null ? "a client" : "host " + hostId;
    }
}
