package io.flotilla.example.kv.api;

/**
 * The result of a compare-and-set.
 *
 * @param revision of the write if it was applied; otherwise the key's current revision, 0 if it is absent
 */
public record Swap(boolean applied, long revision) {
    /** Explains a mismatch to the client. */
    public String mismatchMessage(long ifRevision) {
        return "the key has revision " + revision + ", not " + ifRevision + " (0 means absent); read it again";
    }
}
