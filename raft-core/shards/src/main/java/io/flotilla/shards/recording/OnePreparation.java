package io.flotilla.shards.recording;

import io.flotilla.statemachine.managed.Preparation;
import java.nio.ByteBuffer;

/** Prepares a single command that is applied at once, for a group without a host. */
public final class OnePreparation implements Preparation {
    private final byte[] command;
    private final long term;
    private final long timeMs;
    private byte[] result;
    private boolean taken;

    public OnePreparation(byte[] command, long term, long timeMs) {
        this.command = command;
        this.term = term;
        this.timeMs = timeMs;
        this.result = command;
    }

    /** The bytes for the log. */
    public byte[] result() {
        return result;
    }

    @Override
    public long term() {
        return term;
    }

    @Override
    public long timeMs() {
        return timeMs;
    }

    @Override
    public long oldestTicket() {
        return NO_TICKET;
    }

    @Override
    public boolean next() {
        boolean first = !taken;
        taken = true;
        return first;
    }

    @Override
    public ByteBuffer command() {
        return ByteBuffer.wrap(command).asReadOnlyBuffer();
    }

    @Override
    public void replace(byte[] replacement, long ticket, long heldBytes) {
        result = replacement;
    }
}
