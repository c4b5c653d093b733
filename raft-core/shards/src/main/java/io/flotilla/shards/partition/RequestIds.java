package io.flotilla.shards.partition;

import io.flotilla.shards.format.Envelope;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.statemachine.Result;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Keeps the results of the commands that have a request id. */
public final class RequestIds {
    /** A stored request has its deadline, the command's digest, the result's value, and the answer. */
    private static final int VALUE_OFFSET = Long.BYTES + HiddenKeys.DIGEST_BYTES;

    private static final int ANSWER_OFFSET = VALUE_OFFSET + Long.BYTES;

    private RequestIds() {}

    public static byte[] rowOf(Envelope.Header header, long hash) {
        return HiddenKeys.row(hash, header.key(), HiddenKeys.REQUEST, header.requestId());
    }

    public static byte[] digestOf(byte[] command) {
        return Arrays.copyOf(RowKeys.sha256(command), HiddenKeys.DIGEST_BYTES);
    }

    /**
     * Returns the stored result of this id, or else runs the command, and stores a result that is final.
     *
     * @param command gives null if it must wait
     */
    static @Nullable Result once(
            Scope scope, Envelope.Header header, long hash, byte[] digest, Supplier<@Nullable Result> command) {
        byte[] row = rowOf(header, hash);
        byte[] stored = scope.store.get(row);
        long expiryMs = scope.hidden.expiryAfter(header.retentionSeconds() * 1_000L);
        if (stored != null) {
            return repeat(scope, row, stored, digest, expiryMs);
        }
        Result result = command.get();
        if (result != null && Envelope.isFinal(result.data())) {
            byte[] answer = result.data() == null ? new byte[0] : result.data();
            scope.hidden.add(
                    row,
                    ByteBuffer.allocate(ANSWER_OFFSET + answer.length)
                            .putLong(expiryMs)
                            .put(digest)
                            .putLong(result.value())
                            .put(answer)
                            .array());
        }
        return result;
    }

    /** Renews the id, so that it cannot expire while a caller keeps repeating it, even with other bytes. */
    private static Result repeat(Scope scope, byte[] row, byte[] stored, byte[] digest, long expiryMs) {
        boolean same = Arrays.equals(stored, Long.BYTES, VALUE_OFFSET, digest, 0, digest.length);
        if (expiryMs > HiddenKeys.deadline(stored) && (same || scope.state.isFormat3())) {
            scope.hidden.postpone(row, stored, expiryMs);
        }
        byte[] first = stored.length == ANSWER_OFFSET ? null : Arrays.copyOfRange(stored, ANSWER_OFFSET, stored.length);
        if (same) {
            return new Result(ByteBuffer.wrap(stored).getLong(VALUE_OFFSET), first);
        }
        return Result.of(
                first != null && !Envelope.isAnswer(first) && scope.state.isFormat5()
                        ? Envelope.reusedIdOfRejection(first)
                        : Envelope.reusedId(scope.state.isFormat3()));
    }
}
