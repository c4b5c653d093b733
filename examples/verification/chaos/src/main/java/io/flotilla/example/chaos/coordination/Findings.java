package io.flotilla.example.chaos.coordination;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/** The violations and the counters of a run. Thread safe. */
final class Findings {
    /** One fault of the store usually causes many violations. */
    private static final int MAX_VIOLATIONS = 10;

    /** A run fails unless each required counter is positive. */
    enum Counter {
        TRANSFERS(true),
        TRANSFER_CONFLICTS(true),
        EXPIRIES(true),
        TTLS_RENEWED(true),
        TTLS_CLEARED(true),
        LOCK_HANDOVERS(true),
        LOCKS_LOST(true),
        EVENTS(true),
        STREAMS_RESUMED(true),
        RESCANS(false),
        EVENTS_SKIPPED_BY_RESCANS(false);

        private final boolean required;

        Counter(boolean required) {
            this.required = required;
        }

        private String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    private final List<String> violations = new ArrayList<>();
    private final Map<String, Long> counts = new TreeMap<>();

    Findings() {
        for (Counter counter : Counter.values()) {
            counts.put(counter.label(), 0L);
        }
    }

    synchronized void fail(String violation) {
        if (violations.size() < MAX_VIOLATIONS) {
            violations.add(violation);
        }
    }

    synchronized void count(Counter counter) {
        counts.merge(counter.label(), 1L, Long::sum);
    }

    synchronized void checkCoverage() {
        for (Counter counter : Counter.values()) {
            if (counter.required && counts.getOrDefault(counter.label(), 0L) == 0) {
                fail("the run had no " + counter.label() + "; raise --seconds if it was short");
            }
        }
    }

    synchronized List<String> violations() {
        return List.copyOf(violations);
    }

    synchronized Map<String, Long> counts() {
        return new TreeMap<>(counts);
    }
}
