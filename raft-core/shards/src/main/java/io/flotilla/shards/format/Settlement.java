package io.flotilla.shards.format;

import java.util.ArrayList;
import java.util.List;

/**
 * Gives the sender the receiver's verdict on one message or release. It may be repeated, or arrive arbitrarily late.
 *
 * @param row the key of the sender's hidden row
 * @param released whether the item was a release
 * @param refusal as in {@link Delivery.Verdict}
 */
@SuppressWarnings("ArrayRecordComponent") // instances are never compared
public record Settlement(byte[] row, Origin id, boolean released, String refusal) {
    /** Decodes the bytes after {@link Opcode#SETTLE}. */
    public static List<Settlement> readAll(Wire.Reader in) {
        List<Settlement> all = new ArrayList<>();
        while (in.hasMore()) {
            all.add(new Settlement(in.bytes(), Origin.read(in), in.flag(), in.text()));
        }
        return all;
    }

    public int estimateBytes() {
        return row.length + Origin.BYTES + 1 + 2 * Integer.BYTES + refusal.length();
    }

    public static byte[] encode(List<Settlement> all) {
        Wire.Writer out = Opcode.SETTLE.writer();
        all.forEach(each ->
                out.bytes(each.row).raw(each.id.toBytes()).flag(each.released).text(each.refusal));
        return out.toBytes();
    }
}
