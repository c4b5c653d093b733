package io.flotilla.transport;

import io.flotilla.transport.internal.CertificateNames;
import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.X509ExtendedTrustManager;

/** The JDK's trust manager, extended to verify the host names that need {@link CertificateNames}. Thread safe. */
final class HostNameTrust extends X509ExtendedTrustManager {
    private final X509ExtendedTrustManager jdk;

    HostNameTrust(X509ExtendedTrustManager jdk) {
        this.jdk = jdk;
    }

    /** Turns off the JDK's host name check if this class has to verify the name. Call before the handshake. */
    static void prepare(SSLEngine engine) {
        if (needsCustomNameCheck(engine.getPeerHost())) {
            SSLParameters parameters = engine.getSSLParameters();
            parameters.setEndpointIdentificationAlgorithm(""); // null would leave the setting unchanged
            engine.setSSLParameters(parameters);
        }
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        jdk.checkServerTrusted(chain, authType, engine);
        String name = engine.getPeerHost();
        if (needsCustomNameCheck(name)) {
            CertificateNames.verify(chain[0], name);
        }
    }

    private static boolean needsCustomNameCheck(String name) {
        return name != null && CertificateNames.needsOwnCheck(name);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        jdk.checkClientTrusted(chain, authType, engine);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        jdk.checkClientTrusted(chain, authType, socket);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        jdk.checkServerTrusted(chain, authType, socket);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        jdk.checkClientTrusted(chain, authType);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        jdk.checkServerTrusted(chain, authType);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return jdk.getAcceptedIssuers();
    }
}
