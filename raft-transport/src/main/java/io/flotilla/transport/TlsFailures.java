package io.flotilla.transport;

import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.SslHandshakeTimeoutException;
import java.nio.channels.ClosedChannelException;
import java.security.cert.CertificateException;
import java.util.Locale;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** Classifies and describes the failures of TLS. */
final class TlsFailures {
    private TlsFailures() {}

    /** Whether one end has rejected the other, as opposed to a timeout or a failure of the network. */
    static boolean isRefusal(@Nullable Throwable failure) {
        return (has(failure, SSLException.class) || has(failure, CertificateException.class))
                && !has(failure, SslHandshakeTimeoutException.class)
                && !has(failure, ClosedChannelException.class);
    }

    /** BoringSSL names the reason, such as a rejected certificate, only in the exception's cause. */
    static String describe(Throwable failure) {
        if (failure instanceof ClosedChannelException) {
            return "TLS: the other side closed the connection during the handshake; its log gives the reason";
        }
        if (has(failure, NotSslRecordException.class)) {
            return "TLS: the other side does not use TLS; configure TLS on both sides or on neither, and check the port";
        }
        StringBuilder text = new StringBuilder("TLS: " + ConnectionHandler.messageOf(failure));
        for (Throwable cause = failure.getCause(); cause != null; cause = cause.getCause()) {
            if (text.indexOf(ConnectionHandler.messageOf(cause)) < 0) {
                text.append(": ").append(ConnectionHandler.messageOf(cause));
            }
        }
        return text + remedy(failure, text.toString());
    }

    private static String remedy(Throwable failure, String text) {
        if (text.contains("HANDSHAKE_FAILURE") || text.contains("signature algorithm")) {
            return "; if a key is not RSA, P-256 or P-384, run the hosts with -Dio.netty.handler.ssl.noOpenSsl=true";
        }
        if (has(failure, CertificateException.class)
                || text.contains("PEER_DID_NOT_RETURN_A_CERTIFICATE")
                || text.contains("Empty client certificate chain")) {
            return "; the other side's certificate is not accepted: correct or renew it, or trust its CA here";
        }
        String lower = text.toLowerCase(Locale.ROOT);
        if (lower.contains("alert") && (lower.contains("certificate") || lower.contains("unknown_ca"))) {
            return "; the other side does not accept this side's certificate: renew it, or trust its CA there";
        }
        return "";
    }

    private static boolean has(@Nullable Throwable failure, Class<? extends Throwable> type) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (type.isInstance(cause)) {
                return true;
            }
        }
        return false;
    }
}
