package io.flotilla.transport;

import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.SslProvider;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.RSAPublicKey;

/** The implementation of TLS for a host's connections. Both validate certificates with the JVM's trust managers. */
record TlsProvider(SslProvider netty, String description) {
    private static final String NATIVE_NAME = "BoringSSL";

    /** Prefers BoringSSL, which encrypts in place and so copies less. */
    static TlsProvider choose(PrivateKey key, X509Certificate certificate) {
        if (!OpenSsl.isAvailable() || !NATIVE_NAME.equals(OpenSsl.versionString())) {
            return jdk("netty-tcnative-boringssl-static is absent or turned off");
        }
        if (key.getEncoded() == null) {
            return jdk("the private key cannot be exported");
        }
        if (!isSupportedNatively(certificate.getPublicKey())) {
            return jdk("BoringSSL needs an RSA, P-256 or P-384 key");
        }
        // Unlike OPENSSL, this frees native memory at once, and not in a finalizer.
        return new TlsProvider(SslProvider.OPENSSL_REFCNT, NATIVE_NAME);
    }

    private static TlsProvider jdk(String reason) {
        return new TlsProvider(SslProvider.JDK, "the JDK's provider, because " + reason);
    }

    private static boolean isSupportedNatively(PublicKey key) {
        if (key instanceof ECPublicKey curve) {
            int bits = curve.getParams().getCurve().getField().getFieldSize();
            return bits == 256 || bits == 384;
        }
        return key instanceof RSAPublicKey && key.getAlgorithm().equals("RSA");
    }
}
