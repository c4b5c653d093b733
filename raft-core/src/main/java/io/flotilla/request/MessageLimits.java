package io.flotilla.request;

import io.flotilla.FlotillaException;
import io.flotilla.codec.RequestCodec;
import io.flotilla.config.Limits;
import org.jspecify.annotations.Nullable;

/**
 * The sizes in bytes that a host admits. They never apply to committed entries.
 *
 * @param maxBytes the value of {@link io.flotilla.config.NodeHostConfig#maxMessageBytes}: the limit for a plain command
 *     or a query
 * @param maxBytesInMemory see {@link io.flotilla.config.EngineConfig#maxBytesInMemory}
 */
public record MessageLimits(int maxBytes, long maxBytesInMemory) {
    /** The limit for a session command, without its header. */
    public int maxSessionBytes() {
        return Math.max(maxBytes, Limits.MAX_SESSION_PAYLOAD_BYTES);
    }

    /** The limit for the answer to a query or a host call that travels between hosts. */
    public int maxAnswerBytes() {
        return Math.max(maxBytes, RequestCodec.MAX_RESULT_BYTES);
    }

    /**
     * The error for a command's result that this host may neither send nor receive; null if it may. A result cannot be
     * computed again, so it may be as large as the highest {@link #maxBytes} that the memory allows.
     */
    public @Nullable FlotillaException resultRefusal(long index, int bytes) {
        long limit = Math.min(Limits.MAX_LARGE_MESSAGE_BYTES, maxBytesInMemory / 2);
        return bytes <= limit
                ? null
                : new FlotillaException.ResultUnavailable("the command was applied at index " + index
                        + ", but its result of " + bytes + " bytes exceeds a host's limit of " + limit
                        + ", which is half of its maxBytesInMemory and at most 64 MiB; return less, or raise that"
                        + " setting");
    }

    /** The error for a command or query above one of these limits. */
    public static FlotillaException tooBig(long size, int limit) {
        return new FlotillaException.PayloadTooBig("payload of " + size + " bytes exceeds the limit of " + limit
                + "; split it, or raise maxMessageBytes on all hosts");
    }
}
