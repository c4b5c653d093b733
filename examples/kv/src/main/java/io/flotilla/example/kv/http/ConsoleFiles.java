package io.flotilla.example.kv.http;

import static java.util.Objects.requireNonNull;

import io.flotilla.example.kv.api.Json;
import io.flotilla.example.kv.api.Role;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Serves the web console. Its files hold no data, so any client may fetch them. */
final class ConsoleFiles {
    private static final String OWN = "/io/flotilla/example/kv/ui/";
    private static final String CHARTS = "/META-INF/resources/webjars/uplot/1.6.30/dist/";
    private static final Map<String, String> TYPES =
            Map.of("html", "text/html", "css", "text/css", "js", "text/javascript");
    private static final String POLICY =
            "default-src 'self'; img-src 'self' data:; frame-ancestors 'none'; base-uri 'none'; form-action 'none'";
    private static final Map<String, Response> LOADED = new ConcurrentHashMap<>();

    private ConsoleFiles() {}

    static List<Route> routes() {
        List<Route> routes = new ArrayList<>();
        routes.add(Route.immediate(
                "/ui",
                Role.NONE,
                () -> Response.json(308, Body.of(Json.bytes("/ui/"))).withHeader("location", "/ui/")));
        routes.add(file("/ui/", OWN + "index.html"));
        List.of("console.css", "console.js", "dom.js", "charts.js", "groups.js", "keys.js")
                .forEach(name -> routes.add(file("/ui/" + name, OWN + name)));
        List.of("uPlot.min.css", "uPlot.iife.min.js").forEach(name -> routes.add(file("/ui/" + name, CHARTS + name)));
        return routes;
    }

    private static Route file(String path, String resource) {
        return Route.immediate(path, Role.NONE, () -> LOADED.computeIfAbsent(resource, ConsoleFiles::load));
    }

    private static Response load(String resource) {
        String type = TYPES.get(resource.substring(resource.lastIndexOf('.') + 1));
        try (InputStream in = requireNonNull(ConsoleFiles.class.getResourceAsStream(resource), resource)) {
            return Response.content(type + "; charset=utf-8", in.readAllBytes())
                    .withHeader("content-security-policy", POLICY)
                    .withHeader("x-content-type-options", "nosniff")
                    .withHeader("cache-control", "no-cache");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
