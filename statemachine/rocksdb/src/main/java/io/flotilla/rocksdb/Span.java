package io.flotilla.rocksdb;

/** The stored keys from {@code low} to {@code high}, both included, and a size that belongs to them. */
@SuppressWarnings("ArrayRecordComponent") // instances are never compared
record Span(byte[] low, byte[] high, long bytes) {
    static final Span ALL = new Span(LastApplied.KEY, KeySpace.WHOLE.storedBound(null), 0);

    boolean overlaps(Span other) {
        return !Keys.isBefore(high, other.low) && !Keys.isBefore(other.high, low);
    }

    Span plus(Span other) {
        return new Span(
                Keys.min(low, other.low), Keys.isBefore(high, other.high) ? other.high : high, bytes + other.bytes);
    }
}
