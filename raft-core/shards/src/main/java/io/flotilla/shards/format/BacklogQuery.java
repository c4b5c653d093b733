package io.flotilla.shards.format;

/**
 * The query for a group's pending events and messages, oldest first.
 *
 * @param from a {@link ShardItem#cursor}, or empty
 * @param id empty for all; otherwise the page has at most the item with this id, with its whole payload. With a slash,
 *     it names a kind and a record, and the page has their failed timers
 * @param withDelays whether the page starts with the first overdue timers and the last slow calls
 */
@SuppressWarnings("ArrayRecordComponent") // instances are never compared
public record BacklogQuery(byte[] from, int limit, String id, boolean withDelays) {
    /** Decodes the bytes after {@link Opcode#BACKLOG}. */
    public static BacklogQuery read(Wire.Reader in) {
        return new BacklogQuery(in.key(), (int) in.number(1, ShardLimits.MAX_PAGE_KEYS), in.text(), in.flag());
    }

    public byte[] encode() {
        return Opcode.BACKLOG
                .writer()
                .key(from)
                .number(limit)
                .text(id)
                .flag(withDelays)
                .toBytes();
    }
}
