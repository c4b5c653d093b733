package io.flotilla.codec;

import io.flotilla.codec.HostRequest.ProposeRun;
import io.flotilla.codec.HostResponse.RunOk;
import io.flotilla.model.internal.PackedBlocks;
import io.flotilla.model.internal.RunCommands;
import io.flotilla.spi.BadFrameException;

/**
 * The request ids and the record bodies of a run.
 *
 * <p>A run stands for single proposals, each with its own request id. The low bits of the run's id are those of any
 * other request, except for the bits 8 to 17, which are 0. In a command's id they hold its position, counted from 1.
 */
public final class RunCodec {
    /** A sender raises its request id by this much for each request, which leaves room for the commands of a run. */
    public static final long ID_STEP = 1L << 18;
    /** A result with more data gets a response of its own, which counts against the limits for results. */
    public static final int MAX_DATA_BYTES = 512;

    private static final int POSITION_SHIFT = 8;
    private static final long POSITION_MASK = ID_STEP - (1 << POSITION_SHIFT);
    private static final int NO_DATA = 0xFFFF;

    private RunCodec() {}

    /** @param position counted from 0 */
    public static long commandId(long runId, int position) {
        return runId | (position + 1L) << POSITION_SHIFT;
    }

    /** The id of the run to which a command belongs. */
    public static long runId(long commandId) {
        return commandId & ~POSITION_MASK;
    }

    /** The position of a command in its run, counted from 0; -1 for any other request. */
    public static int position(long requestId) {
        return (int) ((requestId & POSITION_MASK) >> POSITION_SHIFT) - 1;
    }

    static ProposeRun readRequest(long requestId, long groupId, long groupUid, int timeoutMs, PayloadReader body)
            throws BadFrameException {
        if (position(requestId) >= 0) {
            throw new BadFrameException("the bits 8 to 17 of a run's id must be 0, found the id " + requestId);
        }
        boolean usesReserve = body.readBoolean();
        int length = body.remaining();
        try {
            RunCommands commands = RunCommands.parse(body.buffer(), body.advance(length), length);
            return new ProposeRun(requestId, groupId, groupUid, timeoutMs, commands, usesReserve);
        } catch (IllegalArgumentException e) {
            throw new BadFrameException(String.valueOf(e.getMessage()));
        }
    }

    static int length(ProposeRun run) {
        return Byte.BYTES + run.commands().length();
    }

    static void append(FrameBuffer frame, ProposeRun run) {
        frame.appendByte(run.usesReserve() ? 1 : 0);
        frame.append(
                run.commands().bytes(),
                PackedBlocks.SESSION_OFFSET,
                run.commands().length());
    }

    static RunOk readResponse(long requestId, PayloadReader body) throws BadFrameException {
        long firstIndex = body.readLong();
        long term = body.readLong();
        int count = body.readShort();
        int position = position(requestId);
        if (count < 1 || position < 0 || position + count > RunCommands.MAX_COUNT) {
            throw new BadFrameException("a run has no " + count + " commands from position " + position);
        }
        RunResults results = new RunResults(firstIndex, term, count);
        for (int i = 0; i < count; i++) {
            long value = body.readLong();
            int length = body.readShort();
            results.add(value, length == NO_DATA ? null : body.readBytes(length));
        }
        body.requireEnd();
        return new RunOk(requestId, results);
    }

    static int length(RunOk ok) {
        RunResults results = ok.results();
        return 2 * Long.BYTES + Short.BYTES + results.count() * (Long.BYTES + Short.BYTES) + (int) results.dataBytes();
    }

    static void append(FrameBuffer frame, RunOk ok) {
        RunResults results = ok.results();
        frame.appendLong(results.firstIndex());
        frame.appendLong(results.term());
        frame.appendShort(results.count());
        for (int i = 0; i < results.count(); i++) {
            byte[] data = results.data(i);
            frame.appendLong(results.value(i));
            frame.appendShort(data == null ? NO_DATA : data.length);
            if (data != null) {
                frame.append(data, 0, data.length);
            }
        }
    }
}
