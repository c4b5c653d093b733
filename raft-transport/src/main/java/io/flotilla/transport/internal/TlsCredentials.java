package io.flotilla.transport.internal;

import io.flotilla.spi.TransportException;
import io.flotilla.transport.NettyTransportConfig;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reloadable credentials for mutual TLS 1.3. To renew a certificate, replace its PEM files; new connections use them
 * after the next {@link #look}. Invalid files cause a warning, and the previous ones stay in use. Thread safe.
 */
public final class TlsCredentials {
    private static final Logger LOG = LoggerFactory.getLogger(TlsCredentials.class);

    /** Validates the files further, and puts them to use. Files for which it throws are not loaded. */
    @FunctionalInterface
    public interface Listener {
        void accept(CertificateFiles files) throws TransportException;
    }

    /** The context built from the files, and the files' attributes. A change to any file reloads all of them. */
    private record Loaded(
            JdkSslContext server,
            List<Expiry> expiries,
            List<Object> state,
            @Nullable String distrust) {}

    private final NettyTransportConfig.TlsFiles files;
    private final Listener listener;
    private final InstantSource time;
    private volatile Loaded loaded;
    /** Why the last reload failed; null while the newest files are in use. */
    private volatile @Nullable String problem;

    /** The attributes of the files that caused {@link #problem}. */
    private @Nullable List<Object> refusedState;

    public TlsCredentials(NettyTransportConfig.TlsFiles files, Listener listener, InstantSource time)
            throws TransportException {
        this.files = files;
        this.listener = listener;
        this.time = time;
        this.loaded = load(false);
        logExpiries();
    }

    /**
     * Loads the files. Blocks on disk I/O.
     *
     * @throws TransportException if a file is unreadable, the certificate has expired, or the key does not match it
     */
    public static TlsCredentials read(NettyTransportConfig.TlsFiles files) throws TransportException {
        return new TlsCredentials(files, any -> {}, InstantSource.system());
    }

    /**
     * Returns the current context, for use in an application server. It is the same object until the files are
     * reloaded. The server itself must request client certificates and require TLS 1.3. No session is then resumed,
     * so the certificate of every connection is checked.
     */
    public SSLContext context() {
        return loaded.server.context();
    }

    /** Reloads changed files and logs expiry warnings. Call it about once a minute. Blocks on disk I/O. */
    public synchronized void look() {
        List<Object> state = fileAttributes();
        if (state.equals(loaded.state)) {
            problem = null; // the previous files are back
            refusedState = null;
        } else if (!state.equals(refusedState)) {
            try {
                loaded = load(loaded.distrust == null);
                problem = null;
                refusedState = null;
                LOG.info(
                        "new connections use the renewed {}, which expires at {}",
                        files.certificate(),
                        loaded.expiries.get(0).end());
            } catch (TransportException e) {
                refusedState = state;
                problem = "the changed TLS files cannot be used, so the previous ones stay in use: " + e.getMessage();
                LOG.warn("{}", problem);
            }
        }
        logExpiries();
    }

    /** Returns operator warnings, if the certificate or its CA expires within 30 days or replaced files are invalid. */
    public List<String> warnings() {
        List<String> warnings = new ArrayList<>(2);
        String refused = problem;
        if (refused != null) {
            warnings.add(refused);
        }
        Instant now = time.instant();
        loaded.expiries.stream()
                .filter(expiry -> expiry.isNear(now))
                .forEach(expiry -> warnings.add(expiry.message(now)));
        return warnings;
    }

    /** Why the certificate in use does not verify against the CA file; null if it does. */
    @Nullable
    public String distrust() {
        return loaded.distrust;
    }

    /** The earliest expiry in the chain and its CA. */
    public Instant expiry() {
        return Collections.min(loaded.expiries.stream().map(Expiry::end).toList());
    }

    /** @param mustVerify false for the first files, because peers may have other authorities */
    private Loaded load(boolean mustVerify) throws TransportException {
        List<Object> state = fileAttributes();
        CertificateFiles read = CertificateFiles.read(files, time.instant());
        String cause = read.distrust();
        String distrust = cause == null
                ? null
                : "the certificate " + files.certificate() + " does not verify against " + files.ca() + " (" + cause
                        + "); append its intermediate certificates, or add its CA to that file";
        if (distrust != null && mustVerify) {
            throw new TransportException(distrust, null);
        }
        try {
            SslContextBuilder builder = SslContextBuilder.forServer(read.key(), read.chain())
                    .keyStoreType(CertificateFiles.KEY_STORE_TYPE)
                    .trustManager(read.authorities())
                    .clientAuth(ClientAuth.REQUIRE);
            JdkSslContext server = (JdkSslContext) FullHandshakes.build(builder, SslProvider.JDK);
            List<Expiry> expiries = new ArrayList<>(List.of(Expiry.ofCertificate(files, read.end())));
            read.caExpiry().ifPresent(end -> expiries.add(Expiry.ofAuthority(files, end)));
            listener.accept(read);
            return new Loaded(server, expiries, state, distrust);
        } catch (IOException | IllegalArgumentException e) {
            throw CertificateFiles.unusable(files, e);
        }
    }

    /** The files' attributes, which change when a file is written or replaced. */
    private List<Object> fileAttributes() {
        List<Object> state = new ArrayList<>();
        for (Path file : List.of(files.ca(), files.certificate(), files.key())) {
            try {
                BasicFileAttributes found = Files.readAttributes(file, BasicFileAttributes.class);
                state.add(List.of(found.lastModifiedTime(), found.size(), String.valueOf(found.fileKey())));
            } catch (IOException e) {
                state.add("unreadable");
            }
        }
        return state;
    }

    private void logExpiries() {
        loaded.expiries.forEach(expiry -> expiry.log(LOG, time.instant()));
    }
}
