package io.flotilla.example.jobs.demo;

import io.flotilla.example.jobs.Job;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/** Compares acknowledged jobs with their deliveries. Payloads must be unique. Thread safe. */
final class Audit {
    static final int VISIBILITY_MS = 700;

    /** Group time is rounded to milliseconds. */
    private static final long MIN_HIDDEN_NS = TimeUnit.MILLISECONDS.toNanos(VISIBILITY_MS - 1);

    record Counts(long acked, long lost, long appliedTwice, long firedEarly, long redelivered) {
        boolean passed() {
            return acked > 0 && redelivered > 0 && lost + appliedTwice + firedEarly == 0;
        }
    }

    private record Delivery(Job job, long requestedNs) {}

    private final Set<String> acknowledged = new HashSet<>();
    private final Map<String, Delivery> latest = new HashMap<>();
    private final Set<String> completed = new HashSet<>();
    private long lostCompletions;
    private long appliedTwice;
    private long firedEarly;
    private long redelivered;

    synchronized void onEnqueued(String payload) {
        acknowledged.add(payload);
    }

    synchronized void onCompleted(Job job) {
        completed.add(job.payload());
    }

    /** Records a claim. The claims of one tenant must not overlap. */
    synchronized void onDelivered(Job job, long requestedNs, long receivedNs) {
        Delivery previous = latest.put(job.payload(), new Delivery(job, requestedNs));
        if (previous != null && previous.job.id() != job.id()) {
            appliedTwice++;
        } else if (completed.contains(job.payload())) {
            lostCompletions++;
        } else if (previous != null) {
            redelivered++;
            firedEarly += receivedNs - previous.requestedNs < MIN_HIDDEN_NS ? 1 : 0;
        }
    }

    synchronized Counts counts() {
        long lost = acknowledged.stream()
                .filter(payload -> !latest.containsKey(payload))
                .count();
        return new Counts(acknowledged.size(), lost + lostCompletions, appliedTwice, firedEarly, redelivered);
    }
}
