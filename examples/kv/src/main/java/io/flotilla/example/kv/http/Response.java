package io.flotilla.example.kv.http;

import io.flotilla.Outcome;
import io.flotilla.example.kv.api.Excerpts;
import io.flotilla.example.kv.api.Json;
import io.flotilla.example.kv.api.ResponseMemory;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP response. Except for raw values, the body is an envelope: {@code {"code":0,"msg":"","result":…}}, or for an
 * error {@code {"code":…,"msg":"…","outcome":"not_applied"}} with the HTTP status as code.
 *
 * @param retryAfterSeconds the Retry-After header; 0 to omit it
 * @param headers further headers, each preceded by CRLF
 * @param release frees the reserved memory; the server runs it when the write has ended
 */
record Response(int status, String contentType, Body body, int retryAfterSeconds, String headers, Runnable release)
        implements ResponseMemory.Sized<Response> {
    static final String JSON = "application/json; charset=utf-8";
    private static final String BYTES = "application/octet-stream";
    private static final int RETRY_AFTER_SECONDS = 1;

    /** The response to a successful write. */
    static final Response DONE = ok("OK");

    /** The response to a raw read of an absent key. */
    static final Response ABSENT = error(404, "key not found", Outcome.NOT_APPLIED);

    Response(int status, String contentType, Body body, int retryAfterSeconds, String headers) {
        this(status, contentType, body, retryAfterSeconds, headers, () -> {});
    }

    @Override
    public long heapBytes() {
        return body.heapBytes();
    }

    @Override
    public Response withRelease(Runnable task) {
        return new Response(status, contentType, body, retryAfterSeconds, headers, task);
    }

    /** Success, with {@code result} as JSON. */
    static Response ok(@Nullable Object result) {
        return success(200, result, "");
    }

    /** Success, with a message for the user. */
    static Response ok(@Nullable Object result, String message) {
        return success(200, result, message);
    }

    /** 202: the operation has started but not finished. */
    static Response accepted(Object result, String message) {
        return success(202, result, message);
    }

    private static Response success(int status, @Nullable Object result, String message) {
        Map<String, @Nullable Object> envelope = new LinkedHashMap<>();
        envelope.put("code", 0);
        envelope.put("msg", message);
        envelope.put("result", result);
        return new Response(status, JSON, Body.of(Json.bytes(envelope)), 0, "");
    }

    /** Success, with a binary body. */
    static Response raw(byte[] bytes) {
        return content(BYTES, bytes).withHeader("x-content-type-options", "nosniff");
    }

    /** An error; {@code outcome} says whether the request may have had an effect. */
    static Response error(int status, String message, Outcome outcome) {
        Map<String, @Nullable Object> envelope = new LinkedHashMap<>();
        envelope.put("code", status);
        envelope.put("msg", Excerpts.message(message));
        envelope.put("outcome", outcome == Outcome.NOT_APPLIED ? "not_applied" : "unknown");
        int retryAfter = status == 503 || status == 429 ? RETRY_AFTER_SECONDS : 0;
        return new Response(status, JSON, Body.of(Json.bytes(envelope)), retryAfter, "");
    }

    /** Adds an Allow header, unless {@code methods} is empty. */
    Response withAllowHeader(String methods) {
        return methods.isEmpty() ? this : withHeader("allow", methods);
    }

    /** Adds a header. The value must not come from a client. */
    Response withHeader(String name, String value) {
        return new Response(
                status, contentType, body, retryAfterSeconds, headers + "\r\n" + name + ": " + value, release);
    }

    Response withRevision(long revision) {
        return withHeader("flotilla-revision", Long.toString(revision));
    }

    /** Success, with a body that is not an envelope. */
    static Response content(String type, byte[] body) {
        return content(type, Body.of(body));
    }

    static Response content(String type, Body body) {
        return new Response(200, type, body, 0, "");
    }

    /** A JSON response with a custom envelope. */
    static Response json(int status, Body envelope) {
        return new Response(status, JSON, envelope, 0, "");
    }
}
