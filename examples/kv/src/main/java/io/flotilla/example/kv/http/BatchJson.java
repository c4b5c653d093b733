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
import io.flotilla.example.kv.store.KvBatch;
import io.flotilla.example.kv.store.KvValue;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The JSON of a batch and of its results. */
final class BatchJson {
    private BatchJson() {}

    static List<KvBatch.Op> parse(byte[] body) {
        JsonArray ops = StrictJson.array(
                StrictJson.object(StrictJson.parse(body), "the batch", "ops").get("ops"), "ops");
        RequestLimits.checkOpCount(ops.size());
        List<KvBatch.Op> parsed = new ArrayList<>();
        for (JsonElement op : ops) {
            try {
                parsed.add(parse(op));
            } catch (FlotillaException.InvalidRequest e) {
                throw StrictJson.invalid("ops[" + parsed.size() + "]: " + e.getMessage());
            }
        }
        return RequestLimits.checkedBatch(parsed);
    }

    private static KvBatch.Op parse(JsonElement json) {
        JsonObject op = StrictJson.object(json, "the operation", "put", "val", "valBase64", "delete", "get");
        if (op.size() == 1 && op.has("get")) {
            return new KvBatch.Op(KvBatch.Kind.GET, bytes(op, "get"));
        }
        if (op.size() == 1 && op.has("delete")) {
            return new KvBatch.Op(KvBatch.Kind.DELETE, bytes(op, "delete"));
        }
        if (op.size() != 2 || !op.has("put")) {
            throw StrictJson.invalid("an operation must have put with either val or valBase64, or delete, or get");
        }
        try {
            return new KvBatch.Op(
                    KvBatch.Kind.PUT,
                    bytes(op, "put"),
                    op.has("valBase64") ? Base64.getDecoder().decode(bytes(op, "valBase64")) : bytes(op, "val"));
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
        return fields;
    }
}
