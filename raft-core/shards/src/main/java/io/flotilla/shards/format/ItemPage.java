package io.flotilla.shards.format;

import java.util.ArrayList;
import java.util.List;

/**
 * Some items of a group.
 *
 * @param next where the next page starts; empty after the last one
 * @param counts for the first page of a key: the count of each {@link ShardItem.Kind}, and then the total bytes.
 *     Otherwise empty
 * @param countsAll false if the key is too large to count
 */
@SuppressWarnings("ArrayRecordComponent") // instances are never compared
public record ItemPage(long group, List<ShardItem> items, byte[] next, List<Long> counts, boolean countsAll) {
    @SuppressWarnings("EnumOrdinal") // the order is pinned by a test
    public static ItemPage decode(byte[] answer) {
        Wire.Reader in = new Wire.Reader(answer);
        in.unsignedByte();
        ItemPage page = new ItemPage(in.number(), new ArrayList<>(), in.bytes(), in.numbers(), in.flag());
        while (in.hasMore()) {
            page.items.add(new ShardItem(
                    ShardItem.Kind.values()[(int) in.number(0, ShardItem.Kind.values().length - 1L)],
                    in.key(),
                    in.bytes(),
                    in.flag() ? (Long) in.number() : null,
                    in.count(),
                    in.bytes(),
                    in.key(),
                    in.text(),
                    in.bytes()));
        }
        return page;
    }

    @SuppressWarnings("EnumOrdinal") // the order is pinned by a test
    public byte[] encode() {
        Wire.Writer out =
                Opcode.KEY.writer().number(group).bytes(next).numbers(counts).flag(countsAll);
        for (ShardItem item : items) {
            out.number(item.kind().ordinal()).key(item.key()).bytes(item.name()).flag(item.ageMs() != null);
            Long ageMs = item.ageMs();
            if (ageMs != null) {
                out.number(ageMs);
            }
            out.number(item.size())
                    .bytes(item.start())
                    .key(item.to())
                    .text(item.note())
                    .bytes(item.cursor());
        }
        return out.toBytes();
    }
}
