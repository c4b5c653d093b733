package io.flotilla.transport;

import java.security.cert.X509Certificate;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes the certificates that a host or a client may present as its own.
 *
 * @param hostId null for a client, which may have any name
 */
record OwnCertificate(PeerCertificate.Rule rule, @Nullable String hostId) {
    /** For a client without {@code clientNameOf}: every certificate that is not a host's. */
    static OwnCertificate ofUnnamedClient(NettyTransportConfig.TlsManagers managers) {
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

    boolean isClient() {
        return hostId == null;
    }

    /** Returns the holder of a certificate if it is somebody else; null if the certificate is this side's own. */
    PeerCertificate.@Nullable Identity otherHolder(X509Certificate certificate) throws SSLPeerUnverifiedException {
        PeerCertificate.Identity holder = rule.of(certificate);
        boolean own = holder.isClient() ? isClient() : holder.name().equals(hostId);
        return own ? null : holder;
    }

    @Override
    public String toString() {
        return hostId == null ? "a client" : "host " + hostId;
    }
}
