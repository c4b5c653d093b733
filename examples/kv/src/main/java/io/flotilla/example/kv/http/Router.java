package io.flotilla.example.kv.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.example.kv.api.Caller;
import io.flotilla.example.kv.api.Excerpts;
import io.flotilla.example.kv.api.Json;
import io.flotilla.example.kv.api.KvService;
import io.flotilla.example.kv.api.Role;
import io.flotilla.example.kv.security.AccessControl;
import io.flotilla.example.kv.security.PortSecurity;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Finds the route of a request, checks that its sender may use it, and audits admin actions. Thread safe. */
final class Router {
    private static final Logger AUDIT = LoggerFactory.getLogger("audit");

    private static final long ANONYMOUS_INTERVAL_NS = 1_000_000_000L;

    private final Map<String, List<Route>> byPath = new LinkedHashMap<>();
    private final PortSecurity security;
    /** When a request without valid credentials was last audited. */
    private final AtomicLong anonymousNs = new AtomicLong(System.nanoTime() - ANONYMOUS_INTERVAL_NS);

    /** Handles paths that have no route. */
    private final Route.Handler fallback;

    Router(KvService service) {
        this(service, PortSecurity.NONE);
    }

    Router(KvService service, PortSecurity security) {
        this(
                Stream.of(
                                new KeyRoutes(service).routes(),
                                admitting(service, new NodeRoutes(service).routes()),
                                admitting(service, new AdminRoutes(service).routes()),
                                ConsoleFiles.routes())
                        .flatMap(List::stream)
                        .toList(),
                security,
                null);
    }

    /** @param fallback null to answer other paths with 404 */
    Router(List<Route> routes, PortSecurity security, Route.@Nullable Handler fallback) {
        routes.forEach(route ->
                byPath.computeIfAbsent(route.path(), path -> new ArrayList<>()).add(route));
        this.security = security;
        this.fallback = fallback != null ? fallback : this::handleUnknownPath;
    }

    /** Counts the responses of operators' reads, which grow with the number of groups. Probes need no memory. */
    private static List<Route> admitting(KvService service, List<Route> routes) {
        return routes.stream()
                .map(route -> route.isRead() && route.role() != Role.NONE
                        ? route.andThen(response -> service.responseMemory().admit(response))
                        : route)
                .toList();
    }

    AccessControl access() {
        return security.access();
    }

    /** Handles a request. Never throws, and the future never fails. */
    CompletableFuture<Response> handle(Request request) {
        try {
            List<Route> routes = byPath.get(request.path());
            if (routes == null) {
                checkHost(request);
                return fallback.handle(request);
            }
            Route route = chooseRoute(routes, request);
            CompletableFuture<Response> response = run(route, request);
            return route.role() != Role.ADMIN
                    ? response
                    : response.whenComplete((given, never) -> audit(route, request, given));
        } catch (BadRequestException e) {
            return CompletableFuture.completedFuture(Failures.ofRead(e));
        }
    }

    private CompletableFuture<Response> run(Route route, Request request) {
        try {
            checkHost(request);
            if (!route.isRead() && request.sender().crossOrigin()) {
                throw new BadRequestException(403, "cross-origin writes from browsers are refused");
            }
            authorize(request, route.role());
            if (!route.isRead() && request.sender().isConditional()) {
                throw new BadRequestException("If-Match and If-None-Match are not supported; give a key's condition as"
                        + " the parameter ifRevision, where 0 means absent, or use /raft/txn for several keys");
            }
            return route.handler().handle(request).exceptionally(route.isRead() ? Failures::ofRead : Failures::ofWrite);
        } catch (BadRequestException | RuntimeException e) {
            Response refusal = Failures.ofRead(e); // the request had no effect
            return CompletableFuture.completedFuture(
                    refusal.status() == 401 ? refusal.withHeader("www-authenticate", "Bearer") : refusal);
        }
    }

    private void checkHost(Request request) throws BadRequestException {
        String host = request.sender().host();
        if (!security.hosts().allows(host)) {
            throw new BadRequestException(
                    403,
                    "the Host " + Excerpts.quoted(String.valueOf(host))
                            + " is not allowed; use the node's IP address, or add the name to http.allowed.hosts");
        }
    }

    static void authorize(Request request, Role needed) throws BadRequestException {
        Caller caller = request.sender().caller();
        if (!caller.role().includes(needed)) {
            throw new BadRequestException(caller.role() == Role.NONE ? 401 : 403, caller.denial(needed));
        }
    }

    private static Route chooseRoute(List<Route> routes, Request request) throws BadRequestException {
        String method = request.method().equals("HEAD") ? "GET" : request.method();
        for (Route route : routes) {
            if (route.method().equals(method)) {
                return route;
            }
        }
        throw BadRequestException.wrongMethod(
                request.method(),
                request.path(),
                routes.stream()
                        .map(route -> route.isRead() ? "GET, HEAD" : route.method())
                        .collect(Collectors.joining(", ")));
    }

    private CompletableFuture<Response> handleUnknownPath(Request request) throws BadRequestException {
        throw new BadRequestException(
                404,
                "unknown path " + request.path() + "; valid paths: "
                        + byPath.keySet().stream()
                                .filter(path -> !path.matches("/ui.+[a-z]"))
                                .collect(Collectors.joining(", ")));
    }

    /** Only known parameters are logged, as JSON: a client can neither leak a secret nor forge a line. */
    private void audit(Route route, Request request, Response response) {
        if (request.sender().caller().role() == Role.NONE && !mayAuditAnonymousRequest()) {
            return;
        }
        if (route.isRead() && response.status() == 200) {
            return; // only a backup's start is audited, not each page
        }
        Map<String, Object> shown = new TreeMap<>(request.auditDetails());
        try {
            Parameters parameters = request.method().equals("PUT") ? request.queryParameters() : request.parameters();
            Stream.of("host", "addr", "zone", "group", "undo", "dryRun")
                    .filter(name -> parameters.get(name) != null)
                    .forEach(name -> shown.put(
                            name,
                            new String(
                                    parameters.orEmpty(name),
                                    0,
                                    Math.min(255, parameters.orEmpty(name).length),
                                    UTF_8)));
        } catch (BadRequestException e) {
            shown.put("malformed", "true");
        }
        AUDIT.info(
                "{} from {}: {} {} {} returned {}",
                request.sender().caller().name(),
                request.sender().address(),
                route.method(),
                route.path(),
                Json.write(shown),
                response.status());
    }

    /** Rate-limits the audit lines for unauthenticated requests, which anyone could otherwise use to fill the disk. */
    private boolean mayAuditAnonymousRequest() {
        long nowNs = System.nanoTime();
        long lastNs = anonymousNs.get();
        return nowNs - lastNs >= ANONYMOUS_INTERVAL_NS && anonymousNs.compareAndSet(lastNs, nowNs);
    }
}
