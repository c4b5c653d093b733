package io.flotilla.shards.format;

import java.util.ArrayList;
import java.util.List;

/**
 * One group's answer to a {@link SearchQuery}, from one snapshot.
 *
 * @param served the wanted hashes that the group owned
 * @param hits all results of those hashes up to {@code reached}, in the order of the search
 * @param reached the position of a key that the caller may read; empty if the group has no further entry
 */
@SuppressWarnings("ArrayRecordComponent") // instances are never compared
public record SearchAnswer(Ranges served, List<Hit> hits, byte[] reached) {
    /** @param data the application's answer, or in UTF-8 why the query has failed */
    @SuppressWarnings("ArrayRecordComponent") // instances are never compared
    public record Hit(byte[] position, boolean failed, byte[] data) {
        private static final int FRAMING_BYTES = 2 * Integer.BYTES + 1;

        public long size() {
            return (long) FRAMING_BYTES + position.length + data.length;
        }
    }

    public static SearchAnswer decode(byte[] bytes) {
        Wire.Reader in = new Wire.Reader(bytes);
        in.unsignedByte();
        Ranges served = Ranges.read(in);
        byte[] reached = in.bytes();
        List<Hit> hits = new ArrayList<>();
        while (in.hasMore()) {
            hits.add(new Hit(in.bytes(), in.flag(), in.bytes()));
        }
        return new SearchAnswer(served, hits, reached);
    }

    public byte[] encode() {
        Wire.Writer out = Opcode.SEARCH.writer();
        served.write(out);
        out.bytes(reached);
        hits.forEach(hit -> out.bytes(hit.position).flag(hit.failed).bytes(hit.data));
        return out.toBytes();
    }
}
