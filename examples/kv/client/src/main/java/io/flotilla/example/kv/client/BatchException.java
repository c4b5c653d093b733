package io.flotilla.example.kv.client;

import static java.util.Objects.requireNonNull;

import io.flotilla.example.kv.thrift.KeyValue;
import io.flotilla.example.kv.thrift.KeyValueException;
import io.flotilla.example.kv.thrift.Op;
import io.flotilla.example.kv.thrift.OpKind;
import io.flotilla.example.kv.thrift.OpReply;
import io.flotilla.example.kv.thrift.Outcome;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.thrift.TException;
import org.apache.thrift.protocol.TProtocol;

/**
 * Some operations of a batch have failed, and others may have succeeded. The outcome is {@code NOT_APPLIED} only if no
 * write of the batch had an effect. Otherwise it is {@code UNKNOWN}, and {@link #replies} tells the operations apart.
 */
public final class BatchException extends KeyValueException {
    private static final long serialVersionUID = 1;

    private BatchException(Outcome outcome, String message, List<OpReply> replies) {
        super(outcome, message);
        this.replies = List.copyOf(replies);
    }

    /** Returns the result or the failure of each operation, in the order of the batch. */
    public List<OpReply> replies() {
        return requireNonNull(getReplies());
    }

    /** Reads the reply to a batch. A node of release 0.13 returns failed operations without an exception. */
    static List<OpReply> read(List<Op> ops, TProtocol in) throws TException {
        KeyValue.batch_result result = new KeyValue.batch_result();
        result.read(in);
        KeyValueException failure = result.getFailure();
        if (failure != null && !failure.isSetReplies()) {
            throw failure;
        }
        return requireSuccess(ops, requireNonNull(failure == null ? result.getSuccess() : failure.getReplies()));
    }

    /** Returns the replies if none has a failure. The exception is retryable if every operation is. */
    private static List<OpReply> requireSuccess(List<Op> ops, List<OpReply> replies) throws BatchException {
        List<KeyValueException> failures = replies.stream()
                .filter(OpReply::isSetFailure)
                .map(reply -> requireNonNull(reply.getFailure()))
                .toList();
        if (failures.isEmpty()) {
            return replies;
        }
        boolean hasNoEffect = IntStream.range(0, ops.size())
                .allMatch(i -> ops.get(i).getKind() == OpKind.GET || isRefused(replies.get(i)));
        BatchException failure = new BatchException(
                hasNoEffect ? Outcome.NOT_APPLIED : Outcome.UNKNOWN,
                failures.size() + " of " + ops.size() + " operations failed, the first with: "
                        + failures.get(0).getMessage() + "; see replies() for each result",
                replies);
        failure.setRetryable(
                failures.size() == ops.size() && failures.stream().allMatch(KeyValueException::isRetryable));
        throw failure;
    }

    private static boolean isRefused(OpReply reply) {
        KeyValueException failure = reply.getFailure();
        return failure != null && failure.getOutcome() == Outcome.NOT_APPLIED;
    }
}
