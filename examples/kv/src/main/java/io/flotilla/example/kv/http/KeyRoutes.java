package io.flotilla.example.kv.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.example.kv.api.KvService;
import io.flotilla.example.kv.api.RequestLimits;
import io.flotilla.example.kv.api.Role;
import io.flotilla.example.kv.store.KvBatch;
import io.flotilla.example.kv.store.KvCommand;
import io.flotilla.example.kv.store.KvValue;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Reads and writes of keys: single ones, batches and scans. */
final class KeyRoutes {
    private final KvService service;

    KeyRoutes(KvService service) {
        this.service = service;
    }

    List<Route> routes() {
        return List.of(
                new Route("GET", "/raft/key", Role.READ, this::get),
                new Route("POST", "/raft/key", Role.WRITE, this::put),
                new Route("DELETE", "/raft/key", Role.WRITE, this::delete),
                new Route("POST", "/raft/batch", Role.READ, this::batch),
                new Route("GET", "/raft/keys", Role.READ, this::scan));
    }

    private CompletableFuture<Response> get(Request request) throws BadRequestException {
        Parameters parameters = request.parameters().allowOnly("key", "sync", "raw");
        byte[] key = keyOf(parameters);
        boolean raw = parameters.isTrue("raw");
        return service.get(key, parameters.isTrue("sync"))
                .thenApply(value -> valueResponse(value, raw).withRevision(value.revision()));
    }

    private CompletableFuture<Response> put(Request request) throws BadRequestException {
        Parameters parameters = request.parameters().allowOnly("key", "val", "ifRevision");
        byte[] key = keyOf(parameters);
        byte[] value = parameters.require("val");
        if (value.length > KvCommand.MAX_VALUE_BYTES) {
            throw new BadRequestException(
                    413,
                    "a value of " + value.length + " bytes is too long; at most " + KvCommand.MAX_VALUE_BYTES
                            + " are allowed");
        }
        return parameters.get("ifRevision") != null
                ? compareAndSet(key, value, parameters.number("ifRevision"))
                : service.put(key, value).thenApply(Response.DONE::withRevision);
    }

    private CompletableFuture<Response> delete(Request request) throws BadRequestException {
        Parameters parameters = request.parameters().allowOnly("key", "ifRevision");
        byte[] key = keyOf(parameters);
        return parameters.get("ifRevision") != null
                ? compareAndSet(key, null, parameters.number("ifRevision"))
                : service.delete(key).thenApply(Response.DONE::withRevision);
    }

    private CompletableFuture<Response> compareAndSet(byte[] key, byte @Nullable [] value, long ifRevision) {
        return service.compareAndSet(key, value, ifRevision)
                .thenApply(swap -> (swap.applied()
                                ? Response.DONE
                                : Response.json(
                                        412,
                                        new Mismatch(
                                                412, swap.mismatchMessage(ifRevision), "not_applied", swap.revision())))
                        .withRevision(swap.revision()));
    }

    /** The body of a 412. */
    record Mismatch(int code, String msg, String outcome, long revision) {}

    private CompletableFuture<Response> batch(Request request) throws BadRequestException {
        if (!request.query().isEmpty()) {
            throw new BadRequestException("/raft/batch takes no parameters; send the operations as JSON in the body");
        }
        List<KvBatch.Op> ops = BatchJson.parse(request.body());
        Router.authorize(request, ops.stream().allMatch(op -> op.kind() == KvBatch.Kind.GET) ? Role.READ : Role.WRITE);
        return service.batch(ops).thenApply(results -> BatchJson.toResponse(ops, results));
    }

    private CompletableFuture<Response> scan(Request request) throws BadRequestException {
        Parameters parameters = request.parameters().allowOnly("prefix", "after", "limit", "sync");
        long limit = parameters.orEmpty("limit").length == 0 ? RequestLimits.DEFAULT_PAGE : parameters.number("limit");
        return service.scan(
                        RequestLimits.checkedScan(parameters.orEmpty("prefix"), parameters.orEmpty("after"), limit),
                        parameters.isTrue("sync"))
                .thenApply(page -> {
                    Map<String, @Nullable Object> result = new LinkedHashMap<>();
                    result.put(
                            "items",
                            page.items().stream()
                                    .map(item -> {
                                        Map<String, @Nullable Object> fields = new LinkedHashMap<>();
                                        fields.put("key", new String(item.key(), UTF_8));
                                        return BatchJson.withValue(fields, item.value());
                                    })
                                    .toList());
                    result.put("next", page.more() ? new String(page.lastKey(), UTF_8) : null);
                    return Response.ok(result);
                });
    }

    private static Response valueResponse(KvValue found, boolean raw) {
        byte[] bytes = found.value();
        if (raw) {
            return bytes == null ? Response.ABSENT : Response.raw(bytes);
        }
        Map<String, @Nullable Object> result = new LinkedHashMap<>();
        result.put("value", bytes == null ? null : new String(bytes, UTF_8));
        result.put("revision", found.revision());
        return Response.ok(result);
    }

    private static byte[] keyOf(Parameters parameters) throws BadRequestException {
        byte[] key = parameters.require("key");
        KvService.checkKey(key);
        return key;
    }
}
