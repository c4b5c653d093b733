package io.flotilla.example.kv.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.example.kv.api.Durations;
import io.flotilla.example.kv.api.Json;
import io.flotilla.example.kv.api.KeyWait;
import io.flotilla.example.kv.api.KvService;
import io.flotilla.example.kv.api.RequestLimits;
import io.flotilla.example.kv.api.Role;
import io.flotilla.example.kv.api.Swap;
import io.flotilla.example.kv.api.Watch;
import io.flotilla.example.kv.api.WatchCursor;
import io.flotilla.example.kv.store.KvBatch;
import io.flotilla.example.kv.store.KvCommand;
import io.flotilla.example.kv.store.KvQuery;
import io.flotilla.example.kv.store.KvTxn;
import io.flotilla.example.kv.store.KvValue;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Reads and writes of keys: single ones, batches, transactions, scans and watches. */
final class KeyRoutes {
    private static final Duration DEFAULT_WAIT = Duration.ofSeconds(30);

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
                new Route("GET", "/raft/keys", Role.READ, this::scan),
                new Route("POST", "/raft/txn", Role.READ, this::transact),
                new Route("GET", EventStream.PATH, Role.READ, this::watch));
    }

    private CompletableFuture<Response> get(Request request) throws BadRequestException {
        Parameters parameters = request.parameters().allowOnly("key", "sync", "raw", "afterRevision", "wait");
        byte[] key = keyOf(parameters);
        boolean raw = parameters.isTrue("raw");
        boolean linearizable = parameters.flag("sync", true);
        boolean waits = parameters.get("afterRevision") != null || parameters.get("wait") != null;
        Function<KvValue, Response> encode = value -> {
            Response response = valueResponse(value, raw).withRevision(value.revision());
            return value.hasTtl() ? response.withHeader("flotilla-ttl-ms", Long.toString(value.expiresMs())) : response;
        };
        return waits
                ? awaitChange(request, parameters, key).thenApply(encode)
                : service.responseMemory().get(service, key, linearizable, encode);
    }

    private CompletableFuture<KvValue> awaitChange(Request request, Parameters parameters, byte[] key)
            throws BadRequestException {
        Duration wait = parameters.get("wait") == null
                ? DEFAULT_WAIT
                : RequestLimits.checkedWait(Durations.parse("wait", parameters.text("wait")));
        return KeyWait.start(service, request.sender().watchOwner(), key, parameters.number("afterRevision"), wait);
    }

    private CompletableFuture<Response> watch(Request request) throws BadRequestException {
        Parameters parameters = request.parameters().allowOnly("prefix", "cursor");
        // A browser reconnects with its original URL, so the header is newer than the parameter.
        String cursor = request.sender().lastEventId();
        cursor = cursor.isEmpty() ? new String(parameters.orEmpty("cursor"), UTF_8) : cursor;
        Watch watch = service.watch(
                RequestLimits.checkedPrefix(parameters.orEmpty("prefix")),
                cursor.isEmpty() ? null : WatchCursor.parse(cursor));
        request.sender().watchOwner().accept(watch);
        boolean isEventSource = request.sender().isEventSource();
        return watch.start()
                .thenApply(
                        first -> Response.content(EventStream.CONTENT_TYPE, EventStream.encode(first, isEventSource)));
    }

    private CompletableFuture<Response> transact(Request request) throws BadRequestException {
        if (!request.query().isEmpty()) {
            throw new BadRequestException("/raft/txn takes no parameters; send the transaction as JSON in the body");
        }
        KvTxn txn = BatchJson.parseTxn(request.body());
        Router.authorize(request, Role.neededFor(txn.allOps()));
        return service.responseMemory()
                .respond(permit -> service.transact(txn, permit), result -> ResultJson.ofTxn(txn, result));
    }

    private CompletableFuture<Response> put(Request request) throws BadRequestException {
        Parameters parameters = request.parameters().allowOnly("key", "val", "ifRevision", "ttl");
        byte[] key = keyOf(parameters);
        byte[] value = parameters.require("val");
        if (value.length > KvCommand.MAX_VALUE_BYTES) {
            throw new BadRequestException(
                    413,
                    "a value of " + value.length + " bytes is too long; at most " + KvCommand.MAX_VALUE_BYTES
                            + " are allowed");
        }
        if (parameters.get("ttl") != null) {
            long ifRevision =
                    parameters.get("ifRevision") == null ? KvBatch.ANY_REVISION : parameters.number("ifRevision");
            return toResponse(
                    service.putWithTtl(key, value, RequestLimits.parseTtl(parameters.text("ttl")), ifRevision),
                    ifRevision);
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
        return toResponse(service.compareAndSet(key, value, ifRevision), ifRevision);
    }

    private static CompletableFuture<Response> toResponse(CompletableFuture<Swap> result, long ifRevision) {
        return result.thenApply(swap -> (swap.applied()
                        ? Response.DONE
                        : Response.json(
                                412,
                                Body.of(Json.bytes(new Mismatch(
                                        412, swap.mismatchMessage(ifRevision), "not_applied", swap.revision())))))
                .withRevision(swap.revision()));
    }

    /** The body of a 412. */
    record Mismatch(int code, String msg, String outcome, long revision) {}

    private CompletableFuture<Response> batch(Request request) throws BadRequestException {
        if (!request.query().isEmpty()) {
            throw new BadRequestException("/raft/batch takes no parameters; send the operations as JSON in the body");
        }
        List<KvBatch.Op> ops = BatchJson.parse(request.body());
        Router.authorize(request, Role.neededFor(ops));
        return service.responseMemory()
                .respond(permit -> service.batch(ops, permit), results -> ResultJson.ofBatch(ops, results));
    }

    private CompletableFuture<Response> scan(Request request) throws BadRequestException {
        Parameters parameters = request.parameters().allowOnly("prefix", "after", "limit", "sync");
        long limit = parameters.orEmpty("limit").length == 0 ? RequestLimits.DEFAULT_PAGE : parameters.number("limit");
        KvQuery.Scan scan = RequestLimits.checkedScan(parameters.orEmpty("prefix"), parameters.orEmpty("after"), limit);
        boolean linearizable = parameters.flag("sync", true);
        return service.responseMemory().respond(permit -> service.scan(scan, linearizable, permit), ResultJson::ofScan);
    }

    private static Response valueResponse(KvValue found, boolean raw) {
        byte[] bytes = found.value();
        if (raw) {
            return bytes == null ? Response.ABSENT : Response.raw(bytes);
        }
        return ResultJson.ofGet(found);
    }

    private static byte[] keyOf(Parameters parameters) throws BadRequestException {
        byte[] key = parameters.require("key");
        KvService.checkKey(key);
        return key;
    }
}
