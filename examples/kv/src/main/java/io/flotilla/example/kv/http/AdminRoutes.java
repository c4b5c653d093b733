package io.flotilla.example.kv.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonElement;
import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.example.kv.api.ConfigChanges;
import io.flotilla.example.kv.api.ConfigDocument;
import io.flotilla.example.kv.api.Failure;
import io.flotilla.example.kv.api.KvService;
import io.flotilla.example.kv.api.Role;
import io.flotilla.example.kv.api.StrictJson;
import io.flotilla.placement.Move;
import io.flotilla.placement.Placement;
import io.flotilla.placement.PlacementConfig;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** The cluster's configuration, status and metrics, and the actions of operators. */
final class AdminRoutes {
    private static final int MAX_LISTED_MOVES = 10_000;

    private final KvService service;

    AdminRoutes(KvService service) {
        this.service = service;
    }

    List<Route> routes() {
        return List.of(
                new Route(
                        "GET",
                        "/raft/config",
                        Role.READ,
                        request -> service.admin()
                                .config()
                                .thenApply(config -> Response.ok(ConfigDocument.fields(config)))),
                new Route("PUT", "/raft/config", Role.ADMIN, this::configure),
                new Route(
                        "GET",
                        "/raft/status",
                        Role.READ,
                        request -> service.admin().status().thenApply(Response::ok)),
                new Route(
                        "GET",
                        "/raft/groups",
                        Role.READ,
                        request -> service.admin().groupStates().thenApply(Response::ok)),
                new Route(
                        "GET",
                        "/raft/whoami",
                        Role.READ,
                        request -> CompletableFuture.completedFuture(Response.ok(Map.of(
                                "name",
                                request.sender().caller().name(),
                                "role",
                                request.sender().caller().role().label())))),
                Route.immediate(
                        "/raft/seed",
                        Role.READ,
                        () -> Response.ok(service.admin().seed())),
                // This node has its cluster. HttpServer.waiting serves the request before that.
                new Route(
                        "POST", "/raft/init", Role.ADMIN, request -> CompletableFuture.completedFuture(Response.DONE)),
                new Route("POST", "/raft/drain", Role.ADMIN, this::drain),
                new Route("POST", "/raft/transfer", Role.ADMIN, this::transfer),
                new Route("POST", "/raft/check", Role.ADMIN, this::check),
                new Route("GET", "/raft/backup", Role.ADMIN, this::readBackup),
                new Route("POST", "/raft/backup", Role.ADMIN, this::openBackup),
                new Route(
                        "GET",
                        "/metrics",
                        Role.READ,
                        request -> service.admin()
                                .metrics()
                                .thenApply(text -> Response.content(
                                        "text/plain; version=0.0.4; charset=utf-8", text.getBytes(UTF_8)))));
    }

    private CompletableFuture<Response> configure(Request request) throws BadRequestException {
        boolean dryRun = request.queryParameters().allowOnly("dryRun").isTrue("dryRun");
        JsonElement document = StrictJson.parse(request.body());
        return service.admin()
                .config()
                .exceptionally(failure -> {
                    Throwable cause = Failure.unwrap(failure);
                    throw new FlotillaException.Unavailable(
                            Outcome.NOT_APPLIED, "the configuration cannot be read: " + cause.getMessage(), cause);
                })
                .thenCompose(current -> {
                    PlacementConfig next = ConfigDocument.parse(document, current);
                    request.auditDetails().put("version", current.version());
                    request.auditDetails().put("changes", ConfigChanges.between(current, next));
                    return service.admin().configure(next, dryRun);
                })
                .thenApply(plan -> {
                    List<Move> moves = plan.moves().stream()
                            .filter(move -> move.groupId() != Placement.METADATA_GROUP)
                            .toList();
                    Map<String, Object> result = new LinkedHashMap<>();
                    result.put("config", ConfigDocument.fields(plan.config()));
                    result.put(
                            "moves",
                            moves.stream()
                                    .limit(MAX_LISTED_MOVES)
                                    .map(move -> new PlannedMove(
                                            move.groupId(),
                                            move.reason().name().toLowerCase(Locale.ROOT),
                                            move.from(),
                                            move.to()))
                                    .toList());
                    return Response.ok(
                            result, moves.size() + " moves planned" + (dryRun ? "; nothing was changed" : ""));
                });
    }

    /** A move in the response to a new configuration. */
    record PlannedMove(long group, String reason, List<String> from, List<String> to) {}

    private CompletableFuture<Response> drain(Request request) throws BadRequestException {
        Parameters parameters = request.parameters().allowOnly("host", "undo");
        return service.admin()
                .drain(parameters.text("host"), parameters.isTrue("undo"))
                .thenApply(led -> led.isEmpty()
                        ? Response.DONE
                        : Response.accepted(
                                "still leads " + led.size() + " groups",
                                "no other voter could take over; check that the other nodes are up"));
    }

    private CompletableFuture<Response> transfer(Request request) throws BadRequestException {
        Parameters parameters = request.parameters().allowOnly("group", "host");
        return service.admin()
                .transfer(parameters.number("group"), parameters.text("host"))
                .thenApply(nothing -> Response.DONE);
    }

    private CompletableFuture<Response> check(Request request) throws BadRequestException {
        return service.admin()
                .check(request.parameters().allowOnly("group").number("group"))
                .thenApply(report -> Response.ok(new Check(
                        report.groupId(),
                        report.index(),
                        report.isConsistent(),
                        report.divergent(),
                        report.hashes(),
                        report.failures())));
    }

    /** The result of a consistency check. */
    record Check(
            long group,
            long index,
            boolean consistent,
            List<String> divergent,
            Map<String, String> hashes,
            Map<String, String> failures) {}

    private CompletableFuture<Response> openBackup(Request request) throws BadRequestException {
        Parameters parameters = request.parameters().allowOnly("group");
        return parameters.isEmpty()
                ? service.admin().openBackup().thenApply(Response::ok)
                : service.admin().openBackup(parameters.number("group")).thenApply(Response::ok);
    }

    private CompletableFuture<Response> readBackup(Request request) throws BadRequestException {
        Parameters parameters = request.parameters().allowOnly("host", "id", "after");
        return service.admin()
                .readBackup(parameters.text("host"), parameters.number("id"), parameters.orEmpty("after"))
                .thenApply(Response::raw);
    }
}
