package io.flotilla.shards.format;

/**
 * The query for one page of a search.
 *
 * @param client the caller, whose access to each key the leader checks. The server that has its connection verifies
 *     the name. Empty for a host
 * @param term empty for all keys
 * @param from the hash at which the page starts
 * @param reportsFailures whether the answer may list the keys whose query has failed
 */
@SuppressWarnings("ArrayRecordComponent") // instances are never compared
public record FindQuery(String client, byte[] term, long from, int limit, byte[] query, boolean reportsFailures) {
    /** Decodes the bytes after {@link Opcode#FIND}, or the start of a {@link SearchQuery}. */
    public static FindQuery read(Wire.Reader in) {
        return new FindQuery(
                in.text(),
                in.bytes(Names.MAX_BYTES, "its term is too long"),
                in.number(0, Ranges.END - 1),
                (int) in.number(1, ShardLimits.MAX_PAGE_KEYS),
                in.bytes(),
                in.hasMore() && in.flag());
    }

    public byte[] encode() {
        Wire.Writer out = write(Opcode.FIND);
        return (reportsFailures ? out.flag(true) : out).toBytes();
    }

    Wire.Writer write(Opcode opcode) {
        return opcode.writer()
                .text(client)
                .bytes(term)
                .number(from)
                .number(limit)
                .bytes(query);
    }

    /** The query for the rest of a page. */
    public FindQuery continueAt(long hash, int remaining) {
        return new FindQuery(client, term, hash, remaining, query, reportsFailures);
    }
}
