package io.flotilla.shards;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.FlotillaException;
import io.flotilla.shards.format.Envelope;
import io.flotilla.shards.format.Opcode;
import io.flotilla.shards.format.RecordedEntry;
import io.flotilla.shards.format.RecordedReads;
import io.flotilla.shards.format.Recording;
import io.flotilla.shards.format.Wire;
import io.flotilla.shards.machine.MemoryStore;
import io.flotilla.shards.partition.HandledEvent;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A broken rule of recorded calls, planted from outside the module, which the campaign must find. */
enum EntityMistake {
    NONE(""),
    /** A recording leaves out the rows that were absent. */
    ABSENT_ROWS_ARE_NOT_READS(EntityHistory.SERIAL),
    /** Applying compares no read. */
    READS_ARE_NOT_CHECKED(EntityHistory.SERIAL),
    /** The changes of a returned message's handler are not recorded. */
    RETURNS_ARE_NOT_RECORDED(EntityHistory.TOTAL),
    /** The leader does not read through its pending recordings. */
    NO_OVERLAY(EntityRun.PIPELINED),
    /** Applying compares no read of a failure. */
    FAILURES_ARE_NOT_CHECKED(EntityHistory.FAILURES),
    /** An unexpected exception is stored, as a rejection is. */
    EXCEPTIONS_ARE_FINAL(EntityHistory.FAILURES),
    /** A call that is too large loses its changes, and still gets an answer. */
    LARGE_CALL_IS_CUT(EntityHistory.ONCE),
    /** The event after one with a reply gets that reply too. */
    DOUBLE_REPLY(EntityHistory.REPLIES);

    private static final byte[] NOTHING = {};

    /** A part of the message of the check that must fail. */
    final String invariant;

    EntityMistake(String invariant) {
        this.invariant = invariant;
    }

    /** Returns the entry that the leader appends in place of the right one. */
    byte[] spoil(byte[] right) {
        if (this == NONE || right.length == 1) {
            return right;
        }
        Wire.Reader in = new Wire.Reader(right);
        in.unsignedByte();
        RecordedEntry entry = RecordedEntry.read(in);
        Opcode opcode = Objects.requireNonNull(Opcode.of(entry.command()[0]));
        entry.recordings().replaceAll(each -> each == null || !each.hasRun() ? each : spoil(opcode, each));
        return entry.encode();
    }

    /** Returns what the leader appends in place of a command that it does not prepare; null to leave that. */
    byte @Nullable [] spoilUnprepared(Wire.Reader command) {
        if (this != DOUBLE_REPLY || command.unsignedByte() != Opcode.HANDLED.code()) {
            return null;
        }
        List<HandledEvent> all = HandledEvent.readAll(command);
        for (int i = all.size() - 1; i > 0; i--) {
            if (!all.get(i).hasReply()) {
                all.set(i, new HandledEvent(all.get(i).receipt(), all.get(i - 1).reply()));
            }
        }
        return HandledEvent.encode(all);
    }

    private Recording spoil(Opcode opcode, Recording right) {
        boolean isAnswer = Envelope.isAnswer(right.result());
        boolean isCommand = opcode == Opcode.USER || opcode == Opcode.EXTENDED;
        String reason = isAnswer ? "" : Envelope.reasonOf(right.result());
        boolean losesReads = this == READS_ARE_NOT_CHECKED
                || (this == FAILURES_ARE_NOT_CHECKED && !isAnswer)
                || (this == ABSENT_ROWS_ARE_NOT_READS && RecordedReads.match(right, new MemoryStore()));
        byte[] result = right.result();
        if (this == EXCEPTIONS_ARE_FINAL && isCommand && reason.contains(" threw ")) {
            result = Envelope.rejection(new FlotillaException.Rejected("bug", reason));
        } else if (this == LARGE_CALL_IS_CUT && reason.contains("may have " + Recording.MAX_BYTES)) {
            result = Objects.requireNonNull(Envelope.answer("{}".getBytes(UTF_8)));
        }
        return new Recording(
                right.ticket(),
                right.commandDigest(),
                result,
                losesReads ? NOTHING : right.reads(),
                right.readDigest(),
                this == RETURNS_ARE_NOT_RECORDED && opcode == Opcode.SETTLE ? NOTHING : right.changes());
    }
}
