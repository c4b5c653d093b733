package io.flotilla.example.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.example.kv.client.BatchException;
import io.flotilla.example.kv.client.KvClient;
import io.flotilla.example.kv.thrift.KeyValueException;
import io.flotilla.example.kv.thrift.Op;
import io.flotilla.example.kv.thrift.OpKind;
import io.flotilla.example.kv.thrift.OpReply;
import io.flotilla.example.kv.thrift.Outcome;
import io.flotilla.history.EventType;
import io.flotilla.history.Function;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * Sends operations through the Java client. Each operation of a batch is a process of its own in the history, because a
 * batch is not atomic across groups. Used by one thread.
 */
final class BatchClient implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    /** @param value null unless it is a write */
    record Step(Function function, String key, @Nullable String value) {}

    private final long firstProcess;
    private final Recorder recorder;
    private final KvClient client;

    BatchClient(long firstProcess, Deployment deployment, Recorder recorder) {
        this.firstProcess = firstProcess;
        this.recorder = recorder;
        this.client = KvClient.connect(deployment.thriftAddresses(), TIMEOUT, null);
    }

    /** Runs one step as a plain call, or several as a batch. Returns whether all succeeded. */
    boolean run(List<Step> steps) {
        for (int i = 0; i < steps.size(); i++) {
            Step step = steps.get(i);
            recorder.record(firstProcess + i, EventType.INVOKE, step.function, step.key, step.value);
        }
        List<OpReply> replies = send(steps);
        for (int i = 0; i < steps.size(); i++) {
            Step step = steps.get(i);
            OpReply reply = replies.get(i);
            String read = reply.isSetValue() ? new String(reply.getValue(), UTF_8) : null;
            recorder.record(
                    firstProcess + i,
                    typeOf(reply),
                    step.function,
                    step.key,
                    step.function == Function.READ ? read : step.value);
        }
        return replies.stream().noneMatch(OpReply::isSetFailure);
    }

    private List<OpReply> send(List<Step> steps) {
        try {
            return steps.size() == 1
                    ? List.of(call(steps.get(0)).join())
                    : client.batch(steps.stream().map(BatchClient::op).toList()).join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof BatchException partial) {
                return partial.replies();
            }
            if (e.getCause() instanceof KeyValueException failure) {
                return Collections.nCopies(steps.size(), new OpReply().setFailure(failure));
            }
            throw e;
        }
    }

    private CompletableFuture<OpReply> call(Step step) {
        if (step.value != null) {
            return client.put(step.key, step.value.getBytes(UTF_8)).thenApply(revision -> new OpReply());
        }
        return step.function == Function.READ
                ? client.get(step.key).thenApply(found -> new OpReply().setValue(found.getValue()))
                : client.remove(step.key).thenApply(none -> new OpReply());
    }

    private static Op op(Step step) {
        Op op = new Op().setKey(step.key.getBytes(UTF_8));
        return step.value != null
                ? op.setKind(OpKind.PUT).setValue(step.value.getBytes(UTF_8))
                : op.setKind(step.function == Function.READ ? OpKind.GET : OpKind.REMOVE);
    }

    private static EventType typeOf(OpReply reply) {
        if (!reply.isSetFailure()) {
            return EventType.OK;
        }
        return reply.getFailure().getOutcome() == Outcome.NOT_APPLIED ? EventType.FAIL : EventType.INFO;
    }

    @Override
    public void close() {
        client.close();
    }
}
