package io.flotilla.codec;

import io.flotilla.Outcome;
import org.jspecify.annotations.Nullable;

/** Answers one {@link HostRequest}. */
public sealed interface HostResponse {
    /** The id of the request. */
    long requestId();

    /** The command was committed and applied; fields as in {@link io.flotilla.ProposalResult}. */
    @SuppressWarnings("ArrayRecordComponent") // instances are never compared
    record ProposeOk(long requestId, long index, long term, long value, byte @Nullable [] data)
            implements HostResponse {}

    /**
     * A piece of a {@link ProposeOk} whose data does not fit in a frame. Sent like a {@link HostRequest.RequestPiece}.
     */
    record ResultPiece(long requestId, long index, long term, long value, Piece piece) implements HostResponse {}

    /** The leadership transfer succeeded. */
    record TransferOk(long requestId) implements HostResponse {}

    /** A snapshot chunk of at least one byte. The next chunk starts where it ends. */
    @SuppressWarnings("ArrayRecordComponent") // instances are never compared
    record SnapshotChunkOk(long requestId, byte[] bytes) implements HostResponse {}

    /**
     * The request failed.
     *
     * @param code the engine's failure code, within 0..65535
     * @param outcome whether the request may have been applied
     * @param message truncated to {@link RequestCodec#MAX_TEXT_BYTES}
     */
    record Failed(long requestId, int code, Outcome outcome, String message) implements HostResponse {}

    /** Stands for a {@link ProposeOk} for each of some commands of a run. It has the first one's request id. */
    record RunOk(long requestId, RunResults results) implements HostResponse {}
}
