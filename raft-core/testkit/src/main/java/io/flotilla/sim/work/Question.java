package io.flotilla.sim.work;

import java.util.Objects;

/** A query that records the applied index at which it was answered. */
final class Question {
    private final Object query;
    private long seenIndex = -1;

    Question(Object query) {
        this.query = Objects.requireNonNull(query, "query");
    }

    Object query() {
        return query;
    }

    /** The index of the last command applied when the query was answered. */
    long seenIndex() {
        return seenIndex;
    }

    void answeredAt(long index) {
        seenIndex = index;
    }
}
