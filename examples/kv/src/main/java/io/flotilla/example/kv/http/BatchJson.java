package io.flotilla.example.kv.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import io.flotilla.FlotillaException;
import io.flotilla.example.kv.api.RequestLimits;
import io.flotilla.example.kv.api.StrictJson;
import io.flotilla.example.kv.store.KvBatch;
import io.flotilla.example.kv.store.KvTxn;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.function.Function;

/** Parses the JSON of batches and transactions. */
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
}
