package io.flotilla.request;

import io.flotilla.FlotillaException;
import io.flotilla.codec.RequestCodec;
import io.flotilla.config.Limits;

/**
 * The sizes in bytes that a host admits. They never apply to committed entries.
 *
 * @param maxBytes the value of {@link io.flotilla.config.NodeHostConfig#maxMessageBytes}: the limit for a plain command
 *     or a query
 */
public record MessageLimits(int maxBytes) {
    public static final MessageLimits DEFAULT = new MessageLimits(Limits.MAX_PAYLOAD_BYTES);

    /** The limit for a session command, without its header. */
    public int maxSessionBytes() {
        return Math.max(maxBytes, Limits.MAX_SESSION_PAYLOAD_BYTES);
    }

    /** The limit for a result or an answer that travels between hosts. */
    public int maxResultBytes() {
        return Math.max(maxBytes, RequestCodec.MAX_RESULT_BYTES);
    }

    /** The error for a command or query above one of these limits. */
    public static FlotillaException tooBig(long size, int limit) {
        return new FlotillaException.PayloadTooBig("payload of " + size + " bytes exceeds the limit of " + limit
                + "; split it, or raise maxMessageBytes on all hosts");
    }
}
