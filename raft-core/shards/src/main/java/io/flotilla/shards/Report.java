package io.flotilla.shards;

/**
 * What one replica says about its group, beside the replicated state.
 *
 * @param state an encoded {@link ShardState} or {@link ShardMap}
 * @param bytes the estimated size of the rows
 * @param obstacle why its leader task has last failed; empty if it has not, or the replica does not lead
 */
@SuppressWarnings("ArrayRecordComponent") // instances are never compared
record Report(byte[] state, long bytes, String obstacle) {
    private static final int FORMAT = 1;

    static Report decode(byte[] encoded) {
        Wire.Reader in = new Wire.Reader(encoded);
        Wire.require(in.unsignedByte() == FORMAT, "the report has a newer format");
        return new Report(in.bytes(), in.number(), in.text());
    }

    byte[] encode() {
        return new Wire.Writer(FORMAT).bytes(state).number(bytes).text(obstacle).toBytes();
    }
}
