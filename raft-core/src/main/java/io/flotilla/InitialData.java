package io.flotilla;

import io.flotilla.statemachine.StateMachineKind;
import java.io.IOException;
import java.io.OutputStream;

/**
 * The state that a new group starts from; see {@link StoppedHost#importState}.
 *
 * @param kind the kind of the group's state machine
 * @param index the log index that the state corresponds to, 1 to 2<sup>62</sup>. The log continues after this index,
 *     and an on-disk state machine must report this index as applied once it has recovered
 * @param fingerprint identifies the content, such as a checksum; members with different fingerprints refuse each other
 * @param content writes what the state machine's {@code recoverFromSnapshot} reads
 */
public record InitialData(StateMachineKind kind, long index, long fingerprint, Content content) {
    /** Writes a state, without closing the stream. */
    @FunctionalInterface
    public interface Content {
        void writeTo(OutputStream out) throws IOException;
    }

    public InitialData {
        if (index < 1 || index > 1L << 62) {
            throw new FlotillaException.InvalidRequest("index must be within 1..2^62, not " + index);
        }
    }
}
