package io.flotilla.shards.format;

import java.util.List;

/**
 * What one call of the application has read and done on the leader. It is part of format 4.
 *
 * @param ticket the leader's sequence number for this recording. No state depends on it
 * @param commandDigest of the command's canonical form; empty without a request id
 * @param result in its {@link Envelope}; empty if the call has not run, because the leader took it for a repetition
 * @param reads see {@link RecordedReads}
 * @param changes see {@link Change}; empty unless the result is an answer
 */
@SuppressWarnings("ArrayRecordComponent") // instances are never compared
public record Recording(
        long ticket, byte[] commandDigest, byte[] result, byte[] reads, byte[] readDigest, byte[] changes) {
    /** The most bytes of a call's reads, changes and answer. The rest of an entry is for a batch's other items. */
    public static final int MAX_BYTES = 512 << 10;

    /** The kinds of changes, with their fields. The order is part of the format. */
    public enum Change {
        /** The row, and its value. */
        PUT,
        /** The row. */
        DELETE,
        CLEAR,
        /** The name, the delay in milliseconds, and the message. */
        SET_TIMER,
        /** The name. */
        CANCEL_TIMER,
        /** The index term, and its sort key, which is empty for none. */
        INDEX,
        /** The index term. */
        UNINDEX,
        /** The event. */
        EMIT,
        /** The receiver's key, and the message. */
        SEND;

        private static final List<Change> ALL = List.of(values());

        public static Change read(Wire.Reader in) {
            int code = in.unsignedByte();
            Wire.require(code < ALL.size(), "it has an unknown kind of change");
            return ALL.get(code);
        }

        @SuppressWarnings("EnumOrdinal") // the order is pinned by a test
        public Wire.Writer writer() {
            return new Wire.Writer(ordinal());
        }
    }

    public boolean hasRun() {
        return result.length > 0;
    }

    /** The length of its encoding. */
    public int size() {
        return Long.BYTES
                + 2
                + 3 * Integer.BYTES
                + commandDigest.length
                + result.length
                + reads.length
                + readDigest.length
                + changes.length;
    }

    static Recording read(Wire.Reader in) {
        return new Recording(in.number(), in.key(), in.bytes(), in.bytes(), in.key(), in.bytes());
    }

    void write(Wire.Writer out) {
        out.number(ticket)
                .key(commandDigest)
                .bytes(result)
                .bytes(reads)
                .key(readDigest)
                .bytes(changes);
    }
}
