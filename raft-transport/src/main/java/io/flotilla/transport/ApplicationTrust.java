package io.flotilla.transport;

import io.flotilla.transport.internal.OwnCertificate;
import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.net.ssl.X509TrustManager;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An application's trust manager. An extended one gets null for the engine, because the caller holds the engine's lock.
 * It is still called through the overloads for an engine, which may be the only ones that check. Thread safe.
 */
final class ApplicationTrust extends X509ExtendedTrustManager {
    private static final Logger LOG = LoggerFactory.getLogger(TlsContexts.class);

    private final X509TrustManager manager;
    private final ManagerCalls calls;

    ApplicationTrust(X509TrustManager manager, ManagerCalls calls) {
        this.manager = manager;
        this.calls = calls;
    }

    /**
     * Tries the manager with this side's own chain. A plain rejection is only logged, because a manager may trust the
     * other hosts and nothing else.
     *
     * @throws SSLException if the manager cannot work without an engine
     */
    void probe(X509Certificate[] chain, OwnCertificate own) throws SSLException {
        for (boolean server : own.isClient() ? List.of(true) : own.ends()) {
            try {
                call(chain, authTypeOf(chain, server), server);
            } catch (CertificateException e) {
                if (needsEngine(e)) {
                    throw new SSLException(
                            "the trust manager " + manager.getClass().getName()
                                    + " needs an SSLEngine, and the transport passes null (" + e.getMessage()
                                    + "): use one from TrustManagerFactory, or an X509TrustManager that delegates to one",
                            e);
                }
                if (!own.isClient()) {
                    LOG.warn(
                            "the trust manager of {} rejects its own certificate, so its peers may too: {}",
                            own,
                            e.getMessage());
                    return;
                }
            }
        }
    }

    private boolean needsEngine(CertificateException failure) {
        return manager instanceof X509ExtendedTrustManager
                && String.valueOf(failure.getMessage()).contains("SSLEngine");
    }

    /** Whether the manager accepts a chain at that end. Call it only within {@link ManagerCalls#call}. */
    boolean accepts(X509Certificate[] chain, boolean server) {
        try {
            check(chain, authTypeOf(chain, server), server);
            return true;
        } catch (CertificateException | RuntimeException e) {
            return false;
        }
    }

    /** As the JDK passes it in TLS 1.3. */
    private static String authTypeOf(X509Certificate[] chain, boolean server) {
        return server ? "UNKNOWN" : chain[0].getPublicKey().getAlgorithm();
    }

    private void call(X509Certificate[] chain, String authType, boolean server) throws CertificateException {
        calls.call(() -> {
            check(chain, authType, server);
            return true;
        });
    }

    private void check(X509Certificate[] chain, String authType, boolean server) throws CertificateException {
        if (manager instanceof X509ExtendedTrustManager extended) {
            if (server) {
                extended.checkServerTrusted(chain, authType, (SSLEngine) null);
            } else {
                extended.checkClientTrusted(chain, authType, (SSLEngine) null);
            }
        } else if (server) {
            manager.checkServerTrusted(chain, authType);
        } else {
            manager.checkClientTrusted(chain, authType);
        }
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        call(chain, authType, false);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        call(chain, authType, true);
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
