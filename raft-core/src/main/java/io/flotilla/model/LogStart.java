package io.flotilla.model;

/**
 * The last entry covered by a snapshot, after which a reset log starts.
 *
 * @param index the entry's index, at least 1
 * @param term the entry's term, at least 1
 */
public record LogStart(long index, long term) {
    public LogStart {
        if (index < 1 || term < 1) {
            throw new IllegalArgumentException(
                    "a log start needs an index and a term of at least 1, not (" + index + ", t" + term + ")");
        }
    }
}
