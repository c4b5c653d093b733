package io.flotilla.example.kv.client;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSocket;

/**
 * Starts TLS and verifies the node's name. The JDK rejects names with an underscore or a trailing dot, so those are
 * compared here, by the same rules as between nodes. The rules are duplicated because the client does not depend on
 * raft-transport.
 */
final class TlsSockets {
    private static final Integer DNS_NAME = 2;

    private TlsSockets() {}

    /** Wraps a connected socket. May block for the handshake. */
    static SSLSocket secure(SSLContext tls, Socket socket, InetSocketAddress node) throws IOException {
        String name = node.getHostString();
        SSLSocket secure = (SSLSocket) tls.getSocketFactory().createSocket(socket, name, node.getPort(), true);
        if (name.indexOf(':') < 0 && (name.indexOf('_') >= 0 || name.endsWith("."))) {
            secure.startHandshake();
            verify((X509Certificate) secure.getSession().getPeerCertificates()[0], name);
        } else {
            SSLParameters parameters = secure.getSSLParameters();
            parameters.setEndpointIdentificationAlgorithm("HTTPS");
            secure.setSSLParameters(parameters);
        }
        return secure;
    }

    private static void verify(X509Certificate certificate, String name) throws IOException {
        Collection<List<?>> names;
        try {
            names = certificate.getSubjectAlternativeNames();
        } catch (CertificateParsingException e) {
            throw new IOException("the certificate of " + name + " is malformed", e);
        }
        if (names == null
                || names.stream()
                        .noneMatch(each -> DNS_NAME.equals(each.get(0))
                                && each.get(1) instanceof String pattern
                                && matches(withoutDot(pattern), withoutDot(name)))) {
            throw new SSLPeerUnverifiedException("No subject alternative DNS name matching " + name + " found.");
        }
    }

    /** A wildcard stands for the first label. */
    private static boolean matches(String pattern, String name) {
        int dot = name.indexOf('.');
        return pattern.equalsIgnoreCase(name)
                || (dot > 0 && pattern.startsWith("*.") && pattern.substring(1).equalsIgnoreCase(name.substring(dot)));
    }

    private static String withoutDot(String name) {
        return name.endsWith(".") ? name.substring(0, name.length() - 1) : name;
    }
}
