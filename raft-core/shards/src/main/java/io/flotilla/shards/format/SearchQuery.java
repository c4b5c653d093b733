package io.flotilla.shards.format;

/**
 * The query for one group's part of an ordered search.
 *
 * @param find the caller, the term, the most results and the application's query. The group must own its hash
 * @param hashes the set of hashes whose keys are wanted
 * @param low the first of the {@link SortPositions} that is wanted
 * @param high the position after the last one that is wanted
 */
@SuppressWarnings("ArrayRecordComponent") // instances are never compared
public record SearchQuery(FindQuery find, Ranges hashes, byte[] low, byte[] high, boolean descending) {
    /** Decodes the bytes after {@link Opcode#SEARCH}. */
    public static SearchQuery read(Wire.Reader in) {
        SearchQuery query = new SearchQuery(
                FindQuery.read(in),
                Ranges.read(in),
                in.bytes(SortPositions.MAX_BYTES, "its lower bound is too long"),
                in.bytes(SortPositions.MAX_BYTES, "its upper bound is too long"),
                in.flag());
        Wire.require(query.find.term().length > 0, "its term is empty");
        return query;
    }

    public byte[] encode() {
        Wire.Writer out = find.write(Opcode.SEARCH).flag(true);
        hashes.write(out);
        return out.bytes(low).bytes(high).flag(descending).toBytes();
    }

    /** The query for the positions that follow this one, in the order of the search. */
    public SearchQuery after(byte[] position) {
        return descending
                ? new SearchQuery(find, hashes, low, position, true)
                : new SearchQuery(find, hashes, SortPositions.after(position), high, false);
    }
}
