package io.flotilla.example.chaos.coordination;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** The periods in which clients could rely on one lock. Thread safe. */
final class LockHistory {
    record Hold(long token, long fromNs, long untilNs) {}

    private final String name;
    private final List<Hold> holds = new ArrayList<>();

    LockHistory(String name) {
        this.name = name;
    }

    String name() {
        return name;
    }

    synchronized void add(Hold hold) {
        holds.add(hold);
    }

    synchronized void check(Findings findings) {
        holds.sort(Comparator.comparingLong(Hold::fromNs));
        for (int i = 1; i < holds.size(); i++) {
            Hold earlier = holds.get(i - 1);
            Hold later = holds.get(i);
            if (later.fromNs < earlier.untilNs) {
                findings.fail("two holders of " + name + " overlap: " + earlier + " and " + later);
            }
            if (later.token <= earlier.token) {
                findings.fail("the fencing token of " + name + " did not grow: " + earlier + ", then " + later);
            }
            findings.count(Findings.Counter.LOCK_HANDOVERS);
        }
    }
}
