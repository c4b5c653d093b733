package io.flotilla.transport;

import io.flotilla.transport.internal.OwnCertificate;
import io.flotilla.transport.internal.PeerCertificate;
import java.net.Socket;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;

/**
 * An application's key manager, limited to the usable certificates of this host or client. A key store may also hold
 * expired ones, and those of other services. Thread safe.
 */
final class ApplicationKeys extends X509ExtendedKeyManager {
    private static final String[] KEY_TYPES = {"EC", "RSA", "EdDSA", "RSASSA-PSS"};

    private final X509ExtendedKeyManager manager;
    private final OwnCertificate own;
    private final ApplicationTrust trust;
    private final ManagerCalls calls;

    ApplicationKeys(X509ExtendedKeyManager manager, OwnCertificate own, ApplicationTrust trust, ManagerCalls calls) {
        this.manager = manager;
        this.own = own;
        this.trust = trust;
        this.calls = calls;
    }

    /**
     * Returns a chain of this host or client.
     *
     * @throws SSLException unless the manager has a usable one for each end that is needed
     */
    X509Certificate[] requireOwnChain() throws SSLException {
        X509Certificate[] chain = {};
        for (boolean server : own.ends()) {
            List<String> others = new ArrayList<>();
            String alias = call(() -> chooseAlias(KEY_TYPES, server, others));
            if (alias == null) {
                throw new SSLException("the key manager has no " + (server ? "server" : "client") + " key of " + own
                        + others.stream().distinct().map(each -> "; " + each).reduce("", String::concat));
            }
            chain = Objects.requireNonNull(getCertificateChain(alias));
        }
        return chain;
    }

    /** @param others receives a description of each certificate that was passed over */
    private @Nullable String chooseAlias(String[] keyTypes, boolean server, List<String> others) {
        for (String type : keyTypes) {
            String preferred = server
                    ? manager.chooseEngineServerAlias(type, null, null)
                    : manager.chooseEngineClientAlias(new String[] {type}, null, null);
            if (preferred != null && isUsable(preferred, server, others)) {
                return preferred;
            }
            String[] all = server ? manager.getServerAliases(type, null) : manager.getClientAliases(type, null);
            String found = Stream.ofNullable(all)
                    .flatMap(Stream::of)
                    .filter(alias -> isUsable(alias, server, others))
                    .findFirst()
                    .orElse(null);
            if (found != null) {
                return found;
            }
        }
        return null;
    }

    private boolean isUsable(String alias, boolean server, List<String> others) {
        String problem = problemOf(Objects.requireNonNull(manager.getCertificateChain(alias)), server);
        if (problem != null) {
            others.add(problem);
        }
        return problem == null;
    }

    private @Nullable String problemOf(X509Certificate[] chain, boolean server) {
        try {
            PeerCertificate.Identity other = own.otherHolder(chain[0]);
            if (other != null) {
                return "one certificate belongs to " + other;
            }
        } catch (SSLPeerUnverifiedException e) {
            return String.valueOf(e.getMessage());
        }
        Instant now = Instant.now();
        String problem = own.usageProblem(chain[0], server);
        for (int i = 0; problem == null && i < chain.length; i++) {
            problem = OwnCertificate.validityProblem(chain[i], now);
        }
        // The application's trust manager may have laxer rules, and its peers then have them too.
        return problem == null || trust.accepts(chain, server) ? null : problem;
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
