package io.flotilla.transport;

import java.net.Socket;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;

/**
 * An application's key manager, limited to the certificates of this host or client. A key store may also hold those of
 * other services. Thread safe.
 */
final class ApplicationKeys extends X509ExtendedKeyManager {
    private static final String[] KEY_TYPES = {"EC", "RSA", "EdDSA", "RSASSA-PSS"};

    private final X509ExtendedKeyManager manager;
    private final OwnCertificate own;
    private final ManagerCalls calls;

    ApplicationKeys(X509ExtendedKeyManager manager, OwnCertificate own, ManagerCalls calls) {
        this.manager = manager;
        this.own = own;
        this.calls = calls;
    }

    /** Returns why the manager has no certificate of this host or client; null if it has one. */
    @Nullable
    String problem() {
        List<String> others = new ArrayList<>();
        return call(() -> chooseAlias(KEY_TYPES, !own.isClient(), others)) != null
                ? null
                : "the key manager has no " + (own.isClient() ? "" : "server ") + "key of " + own
                        + others.stream().distinct().map(each -> "; " + each).reduce("", String::concat);
    }

    /** @param others receives a description of each certificate that was passed over */
    private @Nullable String chooseAlias(String[] keyTypes, boolean server, List<String> others) {
        for (String type : keyTypes) {
            String preferred = server
                    ? manager.chooseEngineServerAlias(type, null, null)
                    : manager.chooseEngineClientAlias(new String[] {type}, null, null);
            if (preferred != null && isOwn(preferred, others)) {
                return preferred;
            }
            String[] all = server ? manager.getServerAliases(type, null) : manager.getClientAliases(type, null);
            String found = Stream.ofNullable(all)
                    .flatMap(Stream::of)
                    .filter(alias -> isOwn(alias, others))
                    .findFirst()
                    .orElse(null);
            if (found != null) {
                return found;
            }
        }
        return null;
    }

    private boolean isOwn(String alias, List<String> others) {
        try {
            PeerCertificate.Identity other =
                    own.otherHolder(Objects.requireNonNull(manager.getCertificateChain(alias))[0]);
            if (other == null) {
                return true;
            }
            others.add("one certificate belongs to " + other);
        } catch (SSLPeerUnverifiedException e) {
            others.add(String.valueOf(e.getMessage()));
        }
        return false;
    }

    private <T extends @Nullable Object> T call(Callable<T> call) {
        try {
            return calls.call(call);
        } catch (CertificateException e) {
            throw new IllegalStateException(e.getMessage(), e);
        }
    }

    @Override
    public @Nullable String chooseEngineClientAlias(String[] keyTypes, Principal[] issuers, SSLEngine engine) {
        return call(() -> chooseAlias(keyTypes, false, new ArrayList<>()));
    }

    @Override
    public @Nullable String chooseEngineServerAlias(String keyType, Principal[] issuers, SSLEngine engine) {
        return call(() -> chooseAlias(new String[] {keyType}, true, new ArrayList<>()));
    }

    @Override
    public X509Certificate @Nullable [] getCertificateChain(String alias) {
        return call(() -> manager.getCertificateChain(alias));
    }

    @Override
    public @Nullable PrivateKey getPrivateKey(String alias) {
        return call(() -> manager.getPrivateKey(alias));
    }

    // An SSLEngine uses none of the remaining methods.

    @Override
    public @Nullable String chooseClientAlias(String[] keyTypes, Principal[] issuers, Socket socket) {
        return null;
    }

    @Override
    public @Nullable String chooseServerAlias(String keyType, Principal[] issuers, Socket socket) {
        return null;
    }

    @Override
    public String @Nullable [] getClientAliases(String keyType, Principal[] issuers) {
        return null;
    }

    @Override
    public String @Nullable [] getServerAliases(String keyType, Principal[] issuers) {
        return null;
    }
}
