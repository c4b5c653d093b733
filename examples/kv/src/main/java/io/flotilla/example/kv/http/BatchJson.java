package io.flotilla.example.kv.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.example.kv.api.Failure;
import io.flotilla.example.kv.api.Json;
import io.flotilla.example.kv.api.OpResult;
import io.flotilla.example.kv.api.RequestLimits;
import io.flotilla.example.kv.api.StrictJson;
import io.flotilla.example.kv.api.TxnResult;
import io.flotilla.example.kv.store.KvBatch;
import io.flotilla.example.kv.store.KvTxn;
import io.flotilla.example.kv.store.KvValue;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The JSON of batches and transactions, and of their results. */
final class BatchJson {
    private BatchJson() {}

    static List<KvBatch.Op> parse(byte[] body) {
        JsonArray ops = StrictJson.array(
                StrictJson.object(StrictJson.parse(body), "the batch", "ops").get("ops"), "ops");
        RequestLimits.checkOpCount(ops.size());
        return RequestLimits.checkedBatch(parseEach(ops, "ops", BatchJson::parseOp));
    }

    static KvTxn parseTxn(byte[] body) {
        JsonObject txn = StrictJson.object(StrictJson.parse(body), "the transaction", "if", "then", "else");
        return RequestLimits.checkedTxn(new KvTxn(
                parseOptional(txn, "if", BatchJson::parseComparison),
                parseOptional(txn, "then", BatchJson::parseOp),
                parseOptional(txn, "else", BatchJson::parseOp)));
    }

    private static <T> List<T> parseOptional(JsonObject parent, String name, Function<JsonElement, T> parser) {
        return parent.has(name) ? parseEach(StrictJson.array(parent.get(name), name), name, parser) : List.of();
    }

    private static KvTxn.Comparison parseComparison(JsonElement json) {
        JsonObject comparison = StrictJson.object(json, "the comparison", "key", "revision");
        return new KvTxn.Comparison(
                bytes(comparison, "key"), StrictJson.number(comparison.get("revision"), "revision", Long.MAX_VALUE));
    }

    private static <T> List<T> parseEach(JsonArray array, String name, Function<JsonElement, T> parser) {
        List<T> parsed = new ArrayList<>();
        for (JsonElement each : array) {
            try {
                parsed.add(parser.apply(each));
            } catch (FlotillaException.InvalidRequest e) {
                throw StrictJson.invalid(name + "[" + parsed.size() + "]: " + e.getMessage());
            }
        }
        return parsed;
    }

    private static KvBatch.Op parseOp(JsonElement json) {
        JsonObject op = StrictJson.object(json, "the operation", "put", "val", "valBase64", "delete", "get", "ttl");
        if (op.size() == 1 && op.has("get")) {
            return new KvBatch.Op(KvBatch.Kind.GET, bytes(op, "get"));
        }
        if (op.size() == 1 && op.has("delete")) {
            return new KvBatch.Op(KvBatch.Kind.DELETE, bytes(op, "delete"));
        }
        if (op.size() != (op.has("ttl") ? 3 : 2) || !op.has("put")) {
            throw StrictJson.invalid(
                    "an operation must have put with either val or valBase64, or delete, or get; only a put has a ttl");
        }
        try {
            return new KvBatch.Op(
                    KvBatch.Kind.PUT,
                    bytes(op, "put"),
                    op.has("valBase64") ? Base64.getDecoder().decode(bytes(op, "valBase64")) : bytes(op, "val"),
                    op.has("ttl") ? RequestLimits.parseTtl(StrictJson.string(op.get("ttl"), "ttl")) : 0);
        } catch (IllegalArgumentException e) {
            throw StrictJson.invalid("valBase64 is not base64: " + e.getMessage());
        }
    }

    private static byte[] bytes(JsonObject op, String name) {
        String text = StrictJson.string(op.get(name), name);
        byte[] bytes = text.getBytes(UTF_8);
        // An escaped, unpaired surrogate would silently become a question mark.
        if (!new String(bytes, UTF_8).equals(text)) {
            throw StrictJson.invalid(name + " is not valid Unicode");
        }
        return bytes;
    }

    /**
     * Responds with 200 if all operations succeeded, with their error if none had any effect, and otherwise with 207.
     */
    static Response toResponse(List<KvBatch.Op> ops, List<OpResult> results) {
        List<Failure> failures =
                results.stream().map(OpResult::failure).filter(Objects::nonNull).toList();
        if (!failures.isEmpty()
                && failures.size() == ops.size()
                && failures.stream().allMatch(failure -> failure.outcome() == Outcome.NOT_APPLIED)) {
            return Failures.toResponse(failures.get(0));
        }
        if (failures.isEmpty() && ops.stream().noneMatch(op -> op.kind() == KvBatch.Kind.GET)) {
            return revisions(results);
        }
        List<Map<String, @Nullable Object>> all = new ArrayList<>();
        for (OpResult result : results) {
            all.add(fields(ops.get(all.size()), result));
        }
        return failures.isEmpty()
                ? Response.ok(all)
                : Response.json(
                        207, new Partial(207, failures.size() + " of " + ops.size() + " operations failed", all));
    }

    static Response toResponse(KvTxn txn, TxnResult result) {
        List<KvBatch.Op> ops = result.succeeded() ? txn.then() : txn.otherwise();
        return Response.ok(new TxnBody(
                result.succeeded(),
                IntStream.range(0, ops.size())
                        .mapToObj(i -> fields(ops.get(i), result.results().get(i)))
                        .toList()));
    }

    /** The result of a transaction. */
    record TxnBody(boolean succeeded, List<Map<String, @Nullable Object>> results) {}

    /** Fast path for a response with only revisions, which needs no JSON tree. */
    private static Response revisions(List<OpResult> results) {
        StringBuilder json = new StringBuilder("{\"code\":0,\"msg\":\"\",\"result\":[");
        for (int i = 0; i < results.size(); i++) {
            json.append(i == 0 ? "{\"revision\":" : ",{\"revision\":")
                    .append(results.get(i).value().revision())
                    .append('}');
        }
        return Response.content(Response.JSON, json.append("]}").toString().getBytes(UTF_8));
    }

    /** The body of a 207. */
    record Partial(int code, String msg, List<Map<String, @Nullable Object>> result) {}

    private static Map<String, @Nullable Object> fields(KvBatch.Op op, OpResult result) {
        Map<String, @Nullable Object> fields = new LinkedHashMap<>();
        Failure failure = result.failure();
        if (failure != null) {
            fields.put("code", Failures.status(failure.cause()));
            fields.put("msg", failure.message());
            fields.put("outcome", failure.outcome().name().toLowerCase(Locale.ROOT));
        } else if (op.kind() == KvBatch.Kind.GET) {
            withValue(fields, result.value());
        } else {
            fields.put("revision", result.value().revision());
        }
        return fields;
    }

    /** Adds a value and its revision. A value that is not UTF-8 goes into valueBase64. */
    static Map<String, @Nullable Object> withValue(Map<String, @Nullable Object> fields, KvValue found) {
        byte[] bytes = found.value();
        String text = bytes == null ? null : Json.text(bytes);
        fields.put("value", text);
        if (bytes != null && text == null) {
            fields.put("valueBase64", Base64.getEncoder().encodeToString(bytes));
        }
        fields.put("revision", found.revision());
        if (found.hasTtl()) {
            fields.put("ttlMs", found.expiresMs());
        }
        return fields;
    }

    /** Returns an item of a scan, or the data of an event. */
    static Map<String, @Nullable Object> item(byte[] key, KvValue value) {
        Map<String, @Nullable Object> fields = new LinkedHashMap<>();
        fields.put("key", new String(key, UTF_8));
        return withValue(fields, value);
    }
}
