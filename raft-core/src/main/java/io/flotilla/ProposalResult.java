package io.flotilla;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The result of a committed and applied command.
 *
 * @param index the command's log index
 * @param term the command's term
 * @param value the number returned by the state machine
 * @param data the bytes returned by the state machine, or null
 */
@SuppressWarnings("ArrayRecordComponent") // equality by content is defined below
public record ProposalResult(long index, long term, long value, byte @Nullable [] data) {
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof ProposalResult r
                && r.index == index
                && r.term == term
                && r.value == value
                && Arrays.equals(r.data, data);
    }

    @Override
    public int hashCode() {
        return Long.hashCode(index) * 31 + Arrays.hashCode(data);
    }

    @Override
    public String toString() {
        return "ProposalResult[index=" + index + ", term=" + term + ", value=" + value
                + (data == null ? "" : ", " + data.length + " bytes") + "]";
    }
}
