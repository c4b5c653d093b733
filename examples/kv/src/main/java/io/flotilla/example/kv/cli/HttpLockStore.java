package io.flotilla.example.kv.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import io.flotilla.example.kv.api.Durations;
import io.flotilla.example.kv.client.LockStore;
import io.flotilla.example.kv.thrift.KeyValueException;
import io.flotilla.example.kv.thrift.Outcome;
import io.flotilla.example.kv.thrift.Value;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Base64;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Runs the operations of a lock over HTTP, each on a thread of its own. Thread safe. */
final class HttpLockStore implements LockStore {
    /** Never used for a request, only copied. Guarded by this. */
    private Endpoints template;

    private int inFlight;
    private volatile @Nullable CommandFailure lastFailure;

    /** @param endpoints must have sent a request */
    HttpLockStore(Endpoints endpoints) {
        template = endpoints.copy();
    }

    /** Why the last request failed; null if it got an answer. */
    @Nullable
    CommandFailure lastFailure() {
        return lastFailure;
    }

    @Override
    public CompletableFuture<Value> get(String key) {
        return send("GET", "key", key, "sync", true).thenApply(HttpLockStore::toValue);
    }

    @Override
    public CompletableFuture<Long> putIf(String key, byte[] value, long ifRevision, Duration ttl) {
        return send(
                        "POST",
                        "key",
                        key,
                        "val",
                        new String(value, UTF_8),
                        "ifRevision",
                        ifRevision,
                        "ttl",
                        Durations.format(ttl))
                .thenApply(KeyCommands::revision);
    }

    @Override
    public CompletableFuture<Long> removeIf(String key, long ifRevision) {
        return send("DELETE", "key", key, "ifRevision", ifRevision).thenApply(KeyCommands::revision);
    }

    @Override
    public CompletableFuture<Value> awaitChange(String key, long afterRevision, Duration wait) {
        return send("GET", "key", key, "afterRevision", afterRevision, "wait", Durations.format(wait))
                .thenApply(HttpLockStore::toValue);
    }

    private static Value toValue(HttpResponse<byte[]> response) {
        JsonObject found = Endpoints.envelope(response).getAsJsonObject("result");
        Value value = new Value().setRevision(KeyCommands.revision(response));
        if (found.has("valueBase64")) {
            return value.setValue(
                    Base64.getDecoder().decode(found.get("valueBase64").getAsString()));
        }
        JsonElement text = found.get("value");
        return text.isJsonNull() ? value : value.setValue(text.getAsString().getBytes(UTF_8));
    }

    private CompletableFuture<HttpResponse<byte[]>> send(String method, Object... parameters) {
        CompletableFuture<HttpResponse<byte[]>> result = new CompletableFuture<>();
        Endpoints endpoints = begin();
        var unused = EndpointWatch.inBackground(() -> {
            try {
                HttpResponse<byte[]> response =
                        endpoints.send(method, Endpoints.target("/raft/key", parameters), new byte[0]);
                finish(endpoints, null);
                return result.complete(response);
            } catch (IOException | RuntimeException e) {
                CommandFailure failure = e instanceof CommandFailure known
                        ? known
                        : new CommandFailure(CommandFailure.FAILED, e.toString());
                boolean mismatch = failure.exitCode == CommandFailure.NO_MATCH;
                finish(endpoints, mismatch ? null : failure);
                KeyValueException converted = new KeyValueException(
                                failure.exitCode == CommandFailure.UNKNOWN ? Outcome.UNKNOWN : Outcome.NOT_APPLIED,
                                String.valueOf(failure.getMessage()))
                        .setRetryable(failure.exitCode == CommandFailure.UNAVAILABLE);
                converted.setRevisionIsSet(mismatch); // the lock needs only the fact, and then reads the key
                return result.completeExceptionally(converted);
            }
        });
        return result;
    }

    /**
     * Skips the current endpoint if a request has failed or is in flight, because its node may be frozen or cut off.
     */
    private synchronized Endpoints begin() {
        if (inFlight++ > 0 || lastFailure != null) {
            template.skipEndpoint();
        }
        return template.copy();
    }

    private synchronized void finish(Endpoints used, @Nullable CommandFailure failure) {
        inFlight--;
        lastFailure = failure;
        if (failure == null) {
            template = used;
        }
    }
}
