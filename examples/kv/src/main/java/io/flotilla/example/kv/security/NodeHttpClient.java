package io.flotilla.example.kv.security;

import io.flotilla.example.kv.api.HostPort;
import io.flotilla.transport.internal.CertificateNames;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Sends HTTP requests to nodes. The JDK's client rejects host names with an underscore or a trailing dot, so those are
 * resolved here, and the certificate is still verified for the name. Replaced TLS files are read again. Thread safe.
 */
public final class NodeHttpClient {
    /** The key in {@link #clients} for the shared client, which serves all host names that the JDK accepts. */
    private static final String ORDINARY = "";

    /** Lets the JDK's own timeout come first, because that tells whether the request was sent. */
    private static final long TIMEOUT_MARGIN_MS = 200;

    private final Duration connectTimeout;
    private final @Nullable Path ca;
    private final @Nullable Path certificate;
    private final @Nullable Path key;

    /** Clients by the server name that they verify. Guarded by this. */
    private final Map<String, HttpClient> clients = new HashMap<>();

    /** The modification times of the TLS files when {@link #clients} were created. Guarded by this. */
    private List<Long> modifiedMs = List.of();

    /**
     * Reads the PEM files. Without a CA, HTTPS uses the JVM's trust store.
     *
     * @throws IOException if a file cannot be used
     */
    public NodeHttpClient(Duration connectTimeout, @Nullable Path ca, @Nullable Path certificate, @Nullable Path key)
            throws IOException {
        this.connectTimeout = connectTimeout;
        this.ca = ca;
        this.certificate = certificate;
        this.key = key;
        client(ORDINARY);
    }

    /**
     * Returns the URI for a request to a node. May block on a DNS lookup.
     *
     * @param target the path and query, already encoded
     * @throws ConnectException if the name has to be resolved here and is unknown
     */
    public static URI uri(boolean https, HostPort node, String target) throws ConnectException {
        String scheme = https ? "https://" : "http://";
        if (!needsLookup(node)) {
            return URI.create(scheme + node + target);
        }
        try {
            return URI.create(
                    scheme + new HostPort(InetAddress.getByName(node.host()).getHostAddress(), node.port()) + target);
        } catch (UnknownHostException e) {
            throw new ConnectException("the host name " + node.host() + " is unknown");
        }
    }

    /** Whether a proxy answers with this status while it reaches no node. The request may still have reached one. */
    public static boolean isGatewayFailure(int status) {
        return status == 502 || status == 503 || status == 504;
    }

    /**
     * Sends a request whose URI is from {@link #uri} for the same node. Blocks, and fails as {@link HttpClient#send}.
     * The request's timeout also covers the response's body, which the JDK's client would await without a limit.
     */
    public <T> HttpResponse<T> send(HostPort node, HttpRequest request, HttpResponse.BodyHandler<T> body)
            throws IOException, InterruptedException {
        HttpClient client = client(ca != null && needsLookup(node) ? node.host() : ORDINARY);
        Duration timeout = request.timeout().orElse(null);
        if (timeout == null) {
            return client.send(request, body);
        }
        Future<HttpResponse<T>> response = client.sendAsync(request, body);
        try {
            return response.get(timeout.toMillis() + TIMEOUT_MARGIN_MS, TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
            throw new HttpTimeoutException("the response was incomplete after " + timeout.toMillis() + " ms");
        } catch (ExecutionException e) {
            throw e.getCause() instanceof IOException failure ? failure : new IOException(e.getCause());
        } finally {
            response.cancel(true);
        }
    }

    private static boolean needsLookup(HostPort node) {
        return CertificateNames.needsOwnCheck(node.host())
                || URI.create("http://" + node).getHost() == null;
    }

    private synchronized HttpClient client(String serverName) throws IOException {
        List<Long> now = Stream.of(ca, certificate, key)
                .filter(Objects::nonNull)
                .map(file -> file.toFile().lastModified())
                .toList();
        HttpClient client = clients.get(serverName);
        if (client != null && now.equals(modifiedMs)) {
            return client;
        }
        try {
            client = newClient(serverName);
        } catch (IOException e) {
            if (client == null) {
                throw e;
            }
            return client; // the previous files stay in effect
        }
        if (!now.equals(modifiedMs)) {
            clients.clear();
            modifiedMs = now;
        }
        clients.put(serverName, client);
        return client;
    }

    private HttpClient newClient(String serverName) throws IOException {
        HttpClient.Builder builder =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).connectTimeout(connectTimeout);
        if (ca != null) {
            builder.sslContext(
                    ClientTls.context(ca, certificate, key, serverName.equals(ORDINARY) ? null : serverName));
        }
        return builder.build();
    }
}
