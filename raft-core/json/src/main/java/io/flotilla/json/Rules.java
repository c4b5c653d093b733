package io.flotilla.json;

/**
 * The limits on a codec's input. Requests have the stricter rules, because any client can write them.
 *
 * @param numberChars the most characters of a number, and the largest scale of a decimal. Arithmetic on a number such
 *     as 1e999999999 would stall every replica
 * @param isForEntities whether only a leader decodes the value. Replicas then need not agree on what is valid, so any
 *     ordinary spelling is accepted
 */
record Rules(int bytes, int depth, int numberChars, Defaults defaults, boolean isForEntities) {
    /** What becomes of a field that has its default. */
    enum Defaults {
        /** It is not written, and the input must leave it out. */
        REFUSED,
        OMITTED,
        /** It is not written, and an unknown field may be null. Its 0 or false could be a value, as for a wrapper. */
        IGNORED,
        WRITTEN
    }

    /**
     * For commands, messages and queries. The limits are below those of a row, so that a state machine can store any
     * accepted command within a larger value, and any sum of its numbers. A new field with its default needs no
     * application version, so it must not reach the log, where an old replica could not decode it.
     */
    static final Rules REQUEST = new Rules(1 << 20, 32, 100, Defaults.REFUSED, false);

    /** For answers, rows and events. */
    static final Rules VALUE = new Rules(16 << 20, 64, 1_000, Defaults.OMITTED, false);

    Rules forEntities(Defaults theirs) {
        return new Rules(bytes, depth, numberChars, theirs, true);
    }
}
