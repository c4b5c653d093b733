package io.flotilla.transport.internal;

import io.flotilla.config.Limits;
import io.flotilla.transport.NettyTransportConfig;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.AttributeKey;
import java.security.cert.Certificate;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;

/**
 * Reads the host id or the client's name from a certificate. A certificate with neither or with both is rejected, even
 * if the CA signed it.
 */
public final class PeerCertificate {
    /** The rule of a channel with TLS. */
    public static final AttributeKey<Rule> RULE = AttributeKey.valueOf(PeerCertificate.class, "rule");

    private static final String SCHEME = "flotilla://";
    /** Every release rejects a host id with a slash, so no release takes a client for a host. */
    private static final String CLIENT_PATH = "client/";

    private static final Pattern CLIENT_NAME = Pattern.compile("[A-Za-z0-9._-]{1," + Limits.MAX_NAME_BYTES + "}");
    private static final int URI_NAME = 6;

    /** The holder of a certificate. */
    public record Identity(String name, boolean isClient) {
        @Override
        public String toString() {
            return (isClient ? "client " : "host ") + name;
        }
    }

    /** A rule that finds the holder of a certificate. */
    @FunctionalInterface
    public interface Rule {
        /** @throws SSLPeerUnverifiedException if the certificate names no single host or client */
        Identity of(X509Certificate certificate) throws SSLPeerUnverifiedException;
    }

    private PeerCertificate() {}

    /** The identity that the other end is certified for. Call after the TLS handshake. */
    public static Identity identity(Channel channel) throws SSLPeerUnverifiedException {
        Certificate[] chain =
                channel.pipeline().get(SslHandler.class).engine().getSession().getPeerCertificates();
        if (chain.length == 0 || !(chain[0] instanceof X509Certificate certificate)) {
            throw new SSLPeerUnverifiedException("the peer has no X.509 certificate");
        }
        return channel.attr(RULE).get().of(certificate);
    }

    /** The rule of an application's functions, which may return null or throw. */
    public static Rule ruleOf(NettyTransportConfig.TlsManagers managers) {
        Function<X509Certificate, @Nullable String> clientNameOf = managers.clientNameOf();
        return certificate -> {
            String hostId = apply("hostIdOf", managers.hostIdOf(), certificate);
            String client = clientNameOf == null ? null : apply("clientNameOf", clientNameOf, certificate);
            Identity found = either(certificate, hostId, client, "hostIdOf or clientNameOf must return null for it");
            if (found == null) {
                throw new SSLPeerUnverifiedException("hostIdOf finds no host in the certificate of "
                        + certificate.getSubjectX500Principal()
                        + (clientNameOf == null
                                ? "; to accept clients, pass clientNameOf to mutualTls"
                                : ", and clientNameOf finds no client"));
            }
            return found;
        };
    }

    /**
     * The rule for PEM files: a URI subject alternative name of exactly the form
     * {@code flotilla://<deployment>/<hostId>} or {@code flotilla://<deployment>/client/<name>}.
     */
    public static Rule ruleOf(String deployment) {
        String prefix = SCHEME + deployment + "/";
        return certificate -> {
            String hostId = onlyName(certificate, "host", prefix, name -> !name.isEmpty() && name.indexOf('/') < 0);
            String client = onlyName(certificate, "client", prefix + CLIENT_PATH, CLIENT_NAME.asMatchPredicate());
            Identity found = either(certificate, hostId, client, "issue a separate certificate for each");
            if (found == null) {
                throw new SSLPeerUnverifiedException("the certificate of " + certificate.getSubjectX500Principal()
                        + " names no host of deployment " + deployment + ", and no client: a URI " + prefix
                        + "<hostId> or " + prefix + CLIENT_PATH + "<name> is needed, with a name of A-Z a-z 0-9 . _ -");
            }
            return found;
        };
    }

    private static @Nullable Identity either(
            X509Certificate certificate, @Nullable String hostId, @Nullable String client, String remedy)
            throws SSLPeerUnverifiedException {
        if (hostId != null && client != null) {
            throw new SSLPeerUnverifiedException("the certificate of " + certificate.getSubjectX500Principal()
                    + " names both host " + hostId + " and client " + client + ": " + remedy);
        }
        if (hostId != null) {
            return new Identity(hostId, false);
        }
        return client == null ? null : new Identity(client, true);
    }

    private static @Nullable String apply(
            String what, Function<X509Certificate, @Nullable String> function, X509Certificate certificate)
            throws SSLPeerUnverifiedException {
        try {
            String name = function.apply(certificate);
            return name == null || name.isEmpty() ? null : name;
        } catch (RuntimeException e) {
            throw new SSLPeerUnverifiedException(
                    what + " failed for the certificate of " + certificate.getSubjectX500Principal() + ": " + e);
        }
    }

    private static @Nullable String onlyName(
            X509Certificate certificate, String kind, String prefix, Predicate<String> isValid)
            throws SSLPeerUnverifiedException {
        String found = null;
        for (List<?> entry : alternativeNames(certificate)) {
            if (!Integer.valueOf(URI_NAME).equals(entry.get(0))
                    || !(entry.get(1) instanceof String uri)
                    || !uri.startsWith(prefix)) {
                continue;
            }
            String name = uri.substring(prefix.length());
            if (!isValid.test(name)) {
                continue;
            }
            if (found != null && !found.equals(name)) {
                throw new SSLPeerUnverifiedException(
                        "a certificate must name one " + kind + ", but this one names " + found + " and " + name);
            }
            found = name;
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
