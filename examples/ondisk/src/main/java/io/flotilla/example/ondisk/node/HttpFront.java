package io.flotilla.example.ondisk.node;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An HTTP server on the JDK's implementation. A success is {@code {"code":0,"msg":"","result":…}}. An error is {@code
 * {"code":…,"msg":"…","outcome":"not_applied"}} with the HTTP status as code; the outcome is {@code unknown} if a
 * write may still take effect.
 */
public final class HttpFront implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(HttpFront.class);

    static final int MAX_BODY_BYTES = 1 << 20;

    private static final int THREADS = 64;
    private static final Gson JSON = new GsonBuilder().disableHtmlEscaping().create();

    static {
        // The JDK's server reads its limits only from system properties. Values from the command line take precedence.
        Map.of(
                        "sun.net.httpserver.maxReqTime", "20", // seconds to receive a request
                        "sun.net.httpserver.maxRspTime", "40", // seconds to send a response
                        "sun.net.httpserver.nodelay", "true",
                        "sun.net.httpserver.drainAmount",
                                String.valueOf(
                                        16L << 20), // drains a rejected body, so that the client can read the error
                        "jdk.httpserver.maxConnections", "1000")
                .forEach((name, value) -> System.setProperty(name, System.getProperty(name, value)));
    }

    private final HttpServer server;
    private final ExecutorService threads = Executors.newFixedThreadPool(THREADS, task -> new Thread(task, "http"));
    private final Map<String, Route> routes;

    /** Handles a request, and returns the value of {@code result}. May block. */
    @FunctionalInterface
    public interface Route {
        /** @throws IllegalArgumentException to respond with status 400 */
        @Nullable
        Object handle(HttpRequest request);
    }

    /** The progress of an unfinished operation, sent with status 202. */
    public record Accepted(Object result) {}

    private HttpFront(HttpServer server, Map<String, Route> routes) {
        this.server = server;
        this.routes = routes;
        server.setExecutor(threads);
        server.createContext("/", this::serve);
        server.start();
    }

    /**
     * Starts to listen.
     *
     * @param port 0 selects a free port
     * @param routes by method and path, as in {@code "GET /mraft/key"}
     */
    public static HttpFront start(String ip, int port, Map<String, Route> routes) throws IOException {
        InetSocketAddress address = new InetSocketAddress(ip, port);
        try {
            HttpFront front = new HttpFront(HttpServer.create(address, 0), routes);
            LOG.info("listening on {}:{}", ip, front.port());
            return front;
        } catch (IOException e) {
            throw new IOException("HTTP cannot listen on " + ip + ":" + port + ": " + e.getMessage(), e);
        }
    }

    /** Returns the bound port. */
    public int port() {
        return server.getAddress().getPort();
    }

    @Override
    public void close() {
        server.stop(0);
        threads.shutdownNow();
    }

    private void serve(HttpExchange exchange) throws IOException {
        try (exchange) {
            int status = 200;
            Map<String, @Nullable Object> envelope = new LinkedHashMap<>();
            try {
                Object result = dispatch(exchange);
                envelope.put("code", 0);
                envelope.put("msg", "");
                envelope.put("result", result instanceof Accepted accepted ? accepted.result() : result);
                status = result instanceof Accepted ? 202 : status;
            } catch (RuntimeException e) {
                status = status(e);
                envelope.put("code", status);
                envelope.put("msg", String.valueOf(e.getMessage()));
                envelope.put("outcome", outcome(e).name().toLowerCase(Locale.ROOT));
            }
            byte[] body = JSON.toJson(envelope).getBytes(UTF_8);
            exchange.getResponseHeaders().set("Content-Type", "application/json; charset=utf-8");
            boolean head = exchange.getRequestMethod().equals("HEAD");
            exchange.sendResponseHeaders(status, head ? -1 : body.length);
            if (!head) {
                exchange.getResponseBody().write(body);
            }
        }
    }

    private @Nullable Object dispatch(HttpExchange exchange) throws IOException {
        String path = exchange.getRequestURI().getPath();
        String method = exchange.getRequestMethod();
        Route route = routes.get((method.equals("HEAD") ? "GET" : method) + " " + path);
        if (route == null) {
            boolean known = routes.keySet().stream().anyMatch(each -> each.endsWith(" " + path));
            throw new HttpFailure(
                    known ? 405 : 404,
                    method + " " + path + " is not served; valid routes: "
                            + String.join(", ", new TreeSet<>(routes.keySet())));
        }
        byte[] body = exchange.getRequestBody().readNBytes(MAX_BODY_BYTES + 1);
        if (body.length > MAX_BODY_BYTES) {
            throw new HttpFailure(413, "the body must have at most " + MAX_BODY_BYTES + " bytes");
        }
        return route.handle(HttpRequest.of(exchange.getRequestURI().getRawQuery(), body));
    }

    private static int status(RuntimeException failure) {
        if (failure instanceof HttpFailure known) {
            return known.status();
        }
        boolean refused = failure instanceof FlotillaException.LookupFailed
                && failure.getCause() instanceof IllegalArgumentException;
        if (refused
                || failure instanceof IllegalArgumentException
                || failure instanceof FlotillaException.InvalidRequest) {
            return 400;
        }
        if (failure instanceof FlotillaException.PayloadTooBig) {
            return 413;
        }
        if (failure instanceof FlotillaException.Busy) {
            return 429;
        }
        // Stock clients repeat a request after 503.
        if (failure instanceof FlotillaException.DeadlineExceeded || outcome(failure) != Outcome.NOT_APPLIED) {
            return 504;
        }
        if (failure instanceof FlotillaException) {
            return 503;
        }
        LOG.error("a request failed unexpectedly", failure);
        return 500;
    }

    private static Outcome outcome(RuntimeException failure) {
        return failure instanceof FlotillaException known ? known.outcome() : Outcome.NOT_APPLIED;
    }
}
