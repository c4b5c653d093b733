package io.flotilla.example.kv.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.Gson;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import io.flotilla.example.kv.api.HostPort;
import io.flotilla.example.kv.security.NodeHttpClient;
import io.flotilla.server.settings.TextFile;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URLEncoder;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.StringJoiner;
import java.util.concurrent.Flow;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * Holds the options for connecting to a cluster, and sends requests to it. A request fails over to the next endpoint
 * only when that is safe.
 */
final class Endpoints {
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(3);

    /** Enough to pass over a frozen endpoint and get one answer. */
    private static final Duration MIN_TOTAL_TIME = Duration.ofSeconds(5);

    /** Requests that are not GETs, but that do no harm if they are applied twice. */
    private static final Pattern REPEATABLE = Pattern.compile("/raft/(backup|check|del|drain|init|transfer)(\\?.*)?");

    @Option(
            names = "--endpoints",
            split = ",",
            paramLabel = "HOST:PORT",
            description = "HTTP addresses of nodes (default: 127.0.0.1:7002, or FLOTILLA_ENDPOINTS).")
    List<String> addresses = List.of("127.0.0.1:7002");

    @Option(
            names = "--token",
            paramLabel = "SECRET",
            description = "Bearer token. Other users can see arguments, so prefer FLOTILLA_TOKEN or a file.")
    @Nullable
    String token;

    @Option(
            names = "--token.file",
            paramLabel = "FILE",
            description = "File with the bearer token (or FLOTILLA_TOKEN_FILE).")
    @Nullable
    Path tokenFile;

    @Option(
            names = "--tls.ca",
            paramLabel = "FILE",
            description = "CA certificate (or FLOTILLA_CLIENT_CA); selects HTTPS.")
    @Nullable
    Path ca;

    @Option(names = "--tls.cert", paramLabel = "FILE", description = "Client certificate (or FLOTILLA_CLIENT_CERT).")
    @Nullable
    Path certificate;

    @Option(names = "--tls.key", paramLabel = "FILE", description = "Its key (or FLOTILLA_CLIENT_KEY).")
    @Nullable
    Path key;

    /** The timeout of one request, up to the last byte of its response. */
    Duration timeout = Duration.ofSeconds(40);

    // The limit on all requests together, and when it was set.
    private Duration totalTime = ChronoUnit.FOREVER.getDuration();
    private long limitedNs = System.nanoTime();

    private @Nullable NodeHttpClient http;
    private int current;

    /** Whether the current endpoint was selected by probing and has not failed since. */
    private boolean chosen;

    private final EndpointWatch watch = new EndpointWatch((address, path, limit) ->
            exchange(address, "GET", path, new byte[0], limit).statusCode());

    /** Builds a path with a query from names and values; null values are left out. */
    static String target(String path, @Nullable Object... pairs) {
        StringJoiner query = new StringJoiner("&", path + "?", "").setEmptyValue(path);
        for (int i = 0; i < pairs.length; i += 2) {
            Object value = pairs[i + 1];
            if (value != null) {
                query.add(pairs[i] + "="
                        + URLEncoder.encode(value.toString(), UTF_8).replace("+", "%20"));
            }
        }
        return query.toString();
    }

    /**
     * Returns an instance for another thread, with the same client and endpoint. Call it only after this instance has
     * sent a request.
     */
    Endpoints copy() {
        Endpoints copy = new Endpoints();
        copy.addresses = addresses;
        copy.token = token;
        copy.ca = ca;
        copy.timeout = timeout;
        copy.http = http;
        copy.current = current;
        copy.chosen = chosen;
        return copy;
    }

    /** Returns an instance for each endpoint, which never fails over to another. */
    List<Endpoints> each() throws IOException {
        var unused = client(); // the copies share it
        List<Endpoints> each = new ArrayList<>();
        for (String address : addresses) {
            Endpoints one = copy();
            one.addresses = List.of(address);
            each.add(one);
        }
        return each;
    }

    /** Makes all further requests end within this time from now, or 5 s if that is longer. Copies are not limited. */
    void limitTotalTime(Duration limit) {
        totalTime = Collections.max(List.of(limit, MIN_TOTAL_TIME));
        limitedNs = System.nanoTime();
    }

    /** Sends a request that has no body, and returns the response's result. */
    JsonElement result(String method, String target) throws IOException {
        return envelope(send(method, target, new byte[0])).get("result");
    }

    <T> T result(String method, String target, Class<T> type) throws IOException {
        return new Gson().fromJson(result(method, target), type);
    }

    /** Returns a successful response, and otherwise throws {@link CommandFailure}. */
    HttpResponse<byte[]> send(String method, String target, byte[] body) throws IOException {
        return send(method, target, body, addresses.size());
    }

    /** As {@link #send(String, String, byte[])}, trying at most this many endpoints. */
    HttpResponse<byte[]> send(String method, String target, byte[] body, int attempts) throws IOException {
        return send(method, () -> target, body, attempts);
    }

    /** Sends a GET request whose target is built again for each endpoint. */
    HttpResponse<byte[]> get(Supplier<String> targets) throws IOException {
        return send("GET", targets, new byte[0], addresses.size());
    }

    private HttpResponse<byte[]> send(String method, Supplier<String> targets, byte[] body, int attempts)
            throws IOException {
        List<String> failures = new ArrayList<>();
        boolean repeatable =
                method.equals("GET") || REPEATABLE.matcher(targets.get()).matches();
        int exitCode = CommandFailure.UNAVAILABLE;
        chooseEndpoint();
        for (int i = 0; i < attempts; i++, current++, chosen = false) {
            String address = addresses.get(current % addresses.size());
            String target = targets.get();
            Duration limit = Collections.min(List.of(timeout, totalTime.minusNanos(System.nanoTime() - limitedNs)));
            if (limit.toMillis() <= 0) {
                failures.add("no time is left to ask " + address + "; give a longer --wait");
                break;
            }
            try {
                if (i > 0 && !repeatable && watch.isUnresponsive(address)) {
                    failures.add("no answer from " + address);
                    continue;
                }
                HttpResponse<byte[]> response = addresses.size() == 1
                        ? exchange(address, method, target, body, limit)
                        : watch.callWhileResponsive(address, () -> exchange(address, method, target, body, limit));
                if (response.statusCode() < 300) {
                    requireNode(response);
                    chosen = true;
                    return response;
                }
                CommandFailure failure = failure(response);
                if (repeatable && failure.exitCode == CommandFailure.UNKNOWN) {
                    exitCode = CommandFailure.UNKNOWN;
                } else if (failure.exitCode != CommandFailure.UNAVAILABLE) {
                    throw failure;
                }
                failures.add(address + ": " + failure.getMessage());
            } catch (ConnectException | HttpConnectTimeoutException e) {
                failures.add("cannot connect to " + address + "; check --endpoints and that the node runs");
            } catch (SSLException e) {
                failures.add("TLS with " + address + " failed (" + e.getMessage()
                        + "); check --tls.ca and the node's http.tls");
            } catch (IOException e) {
                String message = "no answer from " + address + " (" + e.getMessage() + ")"
                        + (e instanceof HttpTimeoutException ? "" : "; if it serves HTTPS, give --tls.ca");
                if (!repeatable) {
                    throw new CommandFailure(CommandFailure.UNKNOWN, message + "; the request may have been applied");
                }
                exitCode = method.equals("GET") ? exitCode : CommandFailure.UNKNOWN;
                failures.add(message);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new CommandFailure(CommandFailure.UNKNOWN, "interrupted");
            }
        }
        throw new CommandFailure(exitCode, String.join("; ", failures));
    }

    /**
     * Prefers a ready node. A write to a frozen node would have an unknown outcome, and an isolated node reports the
     * others as down.
     */
    private void chooseEndpoint() throws IOException {
        var unused = client(); // creates the client before the probe threads need it
        if (!chosen && addresses.size() > 1) {
            try {
                current = watch.choose(addresses, current);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new CommandFailure(CommandFailure.UNAVAILABLE, "interrupted");
            }
        }
    }

    private HttpResponse<byte[]> exchange(String address, String method, String target, byte[] body, Duration limit)
            throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(request(address, method, target, body), (name, value) -> true)
                .timeout(limit)
                .build();
        return client().send(node(address), request, HttpResponse.BodyHandlers.ofByteArray());
    }

    /**
     * Sends a GET request to one endpoint, and passes the lines of a successful response to a subscriber. Blocks until
     * the response ends.
     */
    void stream(String target, Flow.Subscriber<String> lines) throws IOException, InterruptedException {
        chooseEndpoint();
        String address = addresses.get(current % addresses.size());
        HttpResponse<byte[]> response = client().send(
                        node(address),
                        request(address, "GET", target, new byte[0]),
                        head -> head.statusCode() == 200
                                ? HttpResponse.BodySubscribers.fromLineSubscriber(
                                        lines, ended -> new byte[0], UTF_8, null)
                                : HttpResponse.BodySubscribers.ofByteArray());
        if (response.statusCode() != 200) {
            throw failure(response);
        }
    }

    /** Makes the next request start at the following endpoint. */
    void skipEndpoint() {
        current++;
        chosen = false;
    }

    static JsonObject envelope(HttpResponse<byte[]> response) {
        JsonObject envelope = parseEnvelope(response);
        if (envelope == null) {
            throw notANode(response);
        }
        return envelope;
    }

    private static @Nullable JsonObject parseEnvelope(HttpResponse<byte[]> response) {
        try {
            return JsonParser.parseString(new String(response.body(), UTF_8)) instanceof JsonObject envelope
                            && envelope.has("msg")
                    ? envelope
                    : null;
        } catch (JsonParseException e) {
            return null;
        }
    }

    /** A proxy's default page also has the status 200. The callers of a GET check its body themselves. */
    private static void requireNode(HttpResponse<byte[]> response) {
        if (!response.request().method().equals("GET") && parseEnvelope(response) == null) {
            throw notANode(response);
        }
    }

    static CommandFailure notANode(HttpResponse<?> response) {
        return new CommandFailure(
                CommandFailure.FAILED,
                response.uri().getAuthority() + " is not a flotilla-kv node (HTTP status " + response.statusCode()
                        + "); check --endpoints and any proxy");
    }

    private static CommandFailure failure(HttpResponse<byte[]> response) {
        if (!NodeHttpClient.isGatewayFailure(response.statusCode()) || parseEnvelope(response) != null) {
            return failure(response.statusCode(), envelope(response));
        }
        String message = "a proxy got no answer from a node (HTTP status " + response.statusCode() + ")";
        return response.request().method().equals("GET")
                ? new CommandFailure(CommandFailure.UNAVAILABLE, message + "; try again")
                : new CommandFailure(CommandFailure.UNKNOWN, message + "; the request may have been applied");
    }

    static CommandFailure failure(int status, JsonObject error) {
        String message = error.get("msg").getAsString();
        if (new JsonPrimitive("unknown").equals(error.get("outcome"))) {
            return new CommandFailure(CommandFailure.UNKNOWN, message + "; the request may have been applied");
        }
        return new CommandFailure(
                switch (status) {
                    case 400, 413, 414 -> CommandFailure.USAGE;
                    case 401, 403 -> CommandFailure.DENIED;
                    case 410 -> CommandFailure.LOST;
                    case 412 -> CommandFailure.NO_MATCH;
                    case 429, 503, 504 -> CommandFailure.UNAVAILABLE;
                    default -> CommandFailure.FAILED;
                },
                message);
    }

    private NodeHttpClient client() throws IOException {
        if (http == null) {
            if ((certificate == null) != (key == null) || (certificate != null && ca == null)) {
                throw new CommandFailure(
                        CommandFailure.USAGE, "a client certificate needs --tls.ca, --tls.cert and --tls.key");
            }
            token = tokenFile != null ? TextFile.read(tokenFile).strip() : token;
            if (token != null && token.isEmpty()) {
                throw new CommandFailure(
                        CommandFailure.USAGE,
                        tokenFile != null
                                ? "the token file " + tokenFile + " is empty; write the token into it"
                                : "the token is empty; give one in --token or FLOTILLA_TOKEN, or omit both");
            }
            if (token != null && !token.matches("[!-~]+")) {
                throw new CommandFailure(CommandFailure.USAGE, "the token must be printable ASCII without spaces");
            }
            http = new NodeHttpClient(CONNECT_TIMEOUT, ca, certificate, key);
        }
        return http;
    }

    private static HostPort node(String address) {
        try {
            return HostPort.parse(address.strip().replaceFirst("^https?://", "").replaceFirst("/$", ""));
        } catch (IllegalArgumentException e) {
            throw new CommandFailure(CommandFailure.USAGE, "--endpoints: " + e.getMessage());
        }
    }

    private HttpRequest request(String address, String method, String target, byte[] body) throws ConnectException {
        try {
            boolean secure = address.startsWith("https://") || (ca != null && !address.startsWith("http://"));
            HttpRequest.Builder request = HttpRequest.newBuilder(NodeHttpClient.uri(secure, node(address), target))
                    .method(method, HttpRequest.BodyPublishers.ofByteArray(body))
                    .header(
                            "Content-Type",
                            method.equals("PUT") ? "application/json" : "application/x-www-form-urlencoded");
            return (token == null ? request : request.header("Authorization", "Bearer " + token)).build();
        } catch (IllegalArgumentException e) {
            throw new CommandFailure(CommandFailure.USAGE, "--endpoints: " + e.getMessage());
        }
    }
}
