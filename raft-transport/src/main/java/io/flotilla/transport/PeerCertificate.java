package io.flotilla.transport;

import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.AttributeKey;
import java.security.cert.Certificate;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.function.Function;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;

/** Reads the host id from a certificate. A certificate without one is rejected, even if the CA signed it. */
final class PeerCertificate {
    /** The rule of a channel with TLS. */
    static final AttributeKey<HostIds> HOST_IDS = AttributeKey.valueOf(PeerCertificate.class, "hostIds");

    private static final String SCHEME = "flotilla://";
    private static final int URI_NAME = 6;

    /** A rule that finds the host of a certificate. */
    @FunctionalInterface
    interface HostIds {
        /** @throws SSLPeerUnverifiedException if the certificate names no single host */
        String of(X509Certificate certificate) throws SSLPeerUnverifiedException;
    }

    private PeerCertificate() {}

    /** The host id that the peer is certified for. Call after the TLS handshake. */
    static String hostId(Channel channel) throws SSLPeerUnverifiedException {
        Certificate[] chain =
                channel.pipeline().get(SslHandler.class).engine().getSession().getPeerCertificates();
        if (chain.length == 0 || !(chain[0] instanceof X509Certificate certificate)) {
            throw new SSLPeerUnverifiedException("the peer has no X.509 certificate");
        }
        return channel.attr(HOST_IDS).get().of(certificate);
    }

    /** Wraps an application's function, which may return null or throw. */
    static HostIds hostIdsFrom(Function<X509Certificate, @Nullable String> hostIdOf) {
        return certificate -> {
            String hostId;
            try {
                hostId = hostIdOf.apply(certificate);
            } catch (RuntimeException e) {
                throw new SSLPeerUnverifiedException(
                        "hostIdOf failed for the certificate of " + certificate.getSubjectX500Principal() + ": " + e);
            }
            if (hostId == null || hostId.isEmpty()) {
                throw new SSLPeerUnverifiedException(
                        "hostIdOf finds no host in the certificate of " + certificate.getSubjectX500Principal());
            }
            return hostId;
        };
    }

    /**
     * The rule for PEM files: a URI subject alternative name of exactly the form
     * {@code flotilla://<deployment>/<hostId>}.
     */
    static String hostId(X509Certificate certificate, String deployment) throws SSLPeerUnverifiedException {
        String prefix = SCHEME + deployment + "/";
        String found = null;
        for (List<?> name : alternativeNames(certificate)) {
            if (!Integer.valueOf(URI_NAME).equals(name.get(0)) || !(name.get(1) instanceof String uri)) {
                continue;
            }
            if (!uri.startsWith(prefix) || uri.length() == prefix.length() || uri.indexOf('/', prefix.length()) >= 0) {
                continue;
            }
            String hostId = uri.substring(prefix.length());
            if (found != null && !found.equals(hostId)) {
                throw new SSLPeerUnverifiedException(
                        "a certificate must name one host, but this one names " + found + " and " + hostId);
            }
            found = hostId;
        }
        if (found == null) {
            throw new SSLPeerUnverifiedException("the certificate of " + certificate.getSubjectX500Principal()
                    + " names no host of deployment " + deployment + ": a URI " + prefix + "<hostId> is needed");
        }
        return found;
    }

    private static Collection<List<?>> alternativeNames(X509Certificate certificate) throws SSLPeerUnverifiedException {
        try {
            Collection<List<?>> names = certificate.getSubjectAlternativeNames();
            return names == null ? List.of() : names;
        } catch (CertificateParsingException e) {
            throw new SSLPeerUnverifiedException("unreadable subject alternative names: " + e.getMessage());
        }
    }
}
