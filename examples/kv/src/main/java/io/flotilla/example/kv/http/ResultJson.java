package io.flotilla.example.kv.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.example.kv.api.BatchFailure;
import io.flotilla.example.kv.api.Failure;
import io.flotilla.example.kv.api.Json;
import io.flotilla.example.kv.api.OpResult;
import io.flotilla.example.kv.api.ScanResult;
import io.flotilla.example.kv.api.TxnResult;
import io.flotilla.example.kv.store.KvBatch;
import io.flotilla.example.kv.store.KvPage;
import io.flotilla.example.kv.store.KvTxn;
import io.flotilla.example.kv.store.KvValue;
import java.util.List;
import java.util.Locale;

/** The JSON of results that can contain values. */
final class ResultJson {
    private static final String SUCCESS = "{\"code\":0,\"msg\":\"\",\"result\":";
    private static final int PARTLY_FAILED = 424;

    private ResultJson() {}

    /**
     * The response to a get. A value that is not UTF-8 has no field {@code value}, because clients of this route take a
     * null value for a missing key.
     */
    static Response ofGet(KvValue found) {
        Body.Builder json = new Body.Builder().add(SUCCESS).add("{");
        addValue(json, found, true);
        return Response.json(200, json.add("}}").build());
    }

    /**
     * Responds with 200 if all operations succeeded, with their error if none had any effect, and otherwise with 424,
     * which stock clients neither accept nor repeat.
     */
    static Response ofBatch(List<KvBatch.Op> ops, List<OpResult> results) {
        BatchFailure failed = BatchFailure.of(ops, results);
        if (failed != null && failed.isWhollyRefused()) {
            return Failures.toResponse(failed.failures().getFirst());
        }
        Body.Builder json = new Body.Builder()
                .add(
                        failed == null
                                ? SUCCESS
                                : "{\"code\":" + PARTLY_FAILED + ",\"msg\":\"" + failed.summary() + "\",\"outcome\":\""
                                        + failed.outcome().name().toLowerCase(Locale.ROOT) + "\",\"result\":");
        addResults(json, ops, results);
        return Response.json(failed == null ? 200 : PARTLY_FAILED, json.add("}").build());
    }

    static Response ofTxn(KvTxn txn, TxnResult result) {
        Body.Builder json =
                new Body.Builder().add(SUCCESS).add("{\"succeeded\":" + result.succeeded() + ",\"results\":");
        addResults(json, result.succeeded() ? txn.then() : txn.otherwise(), result.results());
        return Response.json(200, json.add("}}").build());
    }

    static Response ofScan(ScanResult scanned) {
        KvPage page = scanned.page();
        Body.Builder json = new Body.Builder().add(SUCCESS).add("{\"items\":[");
        String separator = "";
        for (KvPage.Item item : page.items()) {
            addItem(json.add(separator), item.key(), item.value());
            separator = ",";
        }
        json.add("],\"next\":").add(Json.write(page.more() ? new String(page.lastKey(), UTF_8) : null));
        json.add(",\"cursor\":").add(Json.write(scanned.cursor()));
        return Response.json(200, json.add("}}").build());
    }

    /** Adds an item of a scan, or the data of an event. */
    static void addItem(Body.Builder json, byte[] key, KvValue value) {
        json.add("{\"key\":\"")
                .add(key, Json.isUtf8(key) ? ValueEncoding.TEXT : ValueEncoding.LOSSY_TEXT)
                .add("\",");
        addValue(json, value, false);
        json.add("}");
    }

    private static void addResults(Body.Builder json, List<KvBatch.Op> ops, List<OpResult> results) {
        json.add("[");
        for (int i = 0; i < results.size(); i++) {
            json.add(i == 0 ? "{" : ",{");
            Failure failure = results.get(i).failure();
            if (failure != null) {
                json.add("\"code\":").add(Failures.status(failure));
                json.add(",\"msg\":").add(Json.write(failure.message()));
                json.add(",\"outcome\":")
                        .add(Json.write(failure.outcome().name().toLowerCase(Locale.ROOT)));
            } else if (ops.get(i).isGet()) {
                addValue(json, results.get(i).value(), false);
            } else {
                json.add("\"revision\":").add(results.get(i).value().revision());
            }
            json.add("}");
        }
        json.add("]");
    }

    /** Adds the fields of a value. One that is not UTF-8 goes into valueBase64. */
    private static void addValue(Body.Builder json, KvValue found, boolean omitsNullOfBinary) {
        byte[] bytes = found.value();
        if (bytes == null) {
            json.add("\"value\":null");
        } else if (Json.isUtf8(bytes)) {
            json.add("\"value\":\"").add(bytes, ValueEncoding.TEXT).add("\"");
        } else {
            json.add(omitsNullOfBinary ? "" : "\"value\":null,");
            json.add("\"valueBase64\":\"").add(bytes, ValueEncoding.BASE64).add("\"");
        }
        json.add(",\"revision\":").add(found.revision());
        if (found.hasTtl()) {
            json.add(",\"ttlMs\":").add(found.expiresMs());
        }
    }
}
