package io.flotilla.shards.host;

import io.flotilla.FlotillaException;
import io.flotilla.shards.PartitionMachine;
import io.flotilla.shards.client.HostChecks;
import io.flotilla.shards.format.Envelope;
import io.flotilla.shards.format.FindQuery;
import io.flotilla.shards.format.Opcode;
import io.flotilla.shards.format.Wire;
import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;

/** Lets the application check a caller's command or query, before it reaches a group. */
public final class PayloadChecks {
    private static final int MAX_REASON_CHARS = 500;

    private PayloadChecks() {}

    /** A check that does not retain the state machine, which may refer to its host. */
    public static HostChecks.Check weaklyOf(PartitionMachine application) {
        WeakReference<PartitionMachine> weak = new WeakReference<>(application);
        return (request, command) -> {
            PartitionMachine checker = weak.get();
            if (checker != null) {
                check(checker, ByteBuffer.wrap(request), command);
            }
        };
    }

    /**
     * Throws {@code InvalidRequest} if the application refuses the payload, and {@link Wire.Malformed} for a bad
     * envelope. Envelopes without a payload pass.
     */
    public static void check(PartitionMachine application, ByteBuffer envelope, boolean command) {
        Wire.Reader in = new Wire.Reader(envelope);
        Opcode opcode = Opcode.of(in.unsignedByte());
        int version = 0;
        ByteBuffer payload;
        if (opcode == Opcode.USER || opcode == Opcode.EXTENDED) {
            version = Envelope.readHeader(opcode, in).version();
            payload = envelope.slice().asReadOnlyBuffer();
        } else if (opcode == Opcode.FIND || opcode == Opcode.SEARCH) {
            payload = ByteBuffer.wrap(FindQuery.read(in).query()).asReadOnlyBuffer();
        } else {
            return;
        }
        try {
            if (command) {
                application.checkCommand(payload, version);
            } else {
                application.checkQuery(payload);
            }
        } catch (Exception | OutOfMemoryError | StackOverflowError e) { // a false length or depth causes these errors
            String reason = e.toString();
            throw new FlotillaException.InvalidRequest("the server cannot accept the " + (command ? "command" : "query")
                    + ": " + reason.substring(0, Math.min(reason.length(), MAX_REASON_CHARS))
                    + (version > 0 ? "; it needs application version " + version + " on all servers" : ""));
        }
    }
}
