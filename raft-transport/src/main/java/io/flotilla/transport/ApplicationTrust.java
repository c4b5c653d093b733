package io.flotilla.transport;

import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.net.ssl.X509TrustManager;

/**
 * An application's trust manager. An extended one gets null for the engine, because the caller holds the engine's lock.
 * It is still called through the overloads for an engine, which may be the only ones that check. Thread safe.
 */
final class ApplicationTrust extends X509ExtendedTrustManager {
    private final X509TrustManager manager;
    private final ManagerCalls calls;

    ApplicationTrust(X509TrustManager manager, ManagerCalls calls) {
        this.manager = manager;
        this.calls = calls;
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        calls.call(() -> {
            if (manager instanceof X509ExtendedTrustManager extended) {
                extended.checkClientTrusted(chain, authType, (SSLEngine) null);
            } else {
                manager.checkClientTrusted(chain, authType);
            }
            return true;
        });
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        calls.call(() -> {
            if (manager instanceof X509ExtendedTrustManager extended) {
                extended.checkServerTrusted(chain, authType, (SSLEngine) null);
            } else {
                manager.checkServerTrusted(chain, authType);
            }
            return true;
        });
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        checkClientTrusted(chain, authType);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        checkClientTrusted(chain, authType);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        checkServerTrusted(chain, authType);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        checkServerTrusted(chain, authType);
    }

    /**
     * Names no CA to clients, because BoringSSL reads this list only once, and the manager may trust more CAs later.
     */
    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return new X509Certificate[0];
    }
}
