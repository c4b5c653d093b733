package io.flotilla.example.chaos;

import io.flotilla.example.chaos.fault.Fault;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/**
 * Injects one fault at a time until the time is up. Each round injects every kind of fault once, in a seeded order. A
 * fault lasts a while and is healed; the next may start before all nodes have recovered. The seed fixes the faults and
 * their durations, but not the timing of the processes.
 */
final class Nemesis<C extends TargetCluster> {
    private static final int SHORTEST_MS = 1_000;
    private static final int LONGEST_MS = 5_000;
    private static final int RECOVER_PERCENT = 60;
    private static final long MAX_PAUSE_MS = 2_000;

    private final C cluster;
    private final List<Fault<C>> faults;
    private final int minFaults;
    private final Random random;
    private final Consumer<String> log;
    private final Map<String, Long> counts = new TreeMap<>();
    private final Map<String, String> skipped = new TreeMap<>();

    /** @param minFaults the number of faults to draw even if the time is up */
    Nemesis(C cluster, List<Fault<C>> faults, int minFaults, long seed, Consumer<String> log) {
        this.cluster = cluster;
        this.faults = faults;
        this.minFaults = minFaults;
        this.random = new Random(seed);
        this.log = log;
    }

    /**
     * Injects faults until {@code untilNs}, then heals all links and waits for every node to be ready.
     *
     * @throws IOException if a node does not recover
     * @throws Fault.Violation if a safety property was violated
     */
    void run(long untilNs) throws IOException, Fault.Violation {
        List<Fault<C>> round = new ArrayList<>();
        for (int drawn = 0; drawn < minFaults || System.nanoTime() - untilNs < 0; drawn++) {
            if (round.isEmpty()) {
                round.addAll(faults);
                Collections.shuffle(round, random);
            }
            Fault<C> fault = round.remove(0);
            String refusal = fault.skipReason(cluster);
            if (refusal.isEmpty()) {
                inject(fault, untilNs);
            } else if (skipped.putIfAbsent(fault.kind(), refusal) == null) {
                log.accept("SKIPPED " + fault.kind() + ": " + refusal);
            }
        }
        cluster.heal();
        cluster.awaitReady();
    }

    /** Returns how often each kind was injected. */
    Map<String, Long> counts() {
        return counts;
    }

    /** Returns the kinds that this machine does not support, with the reason. */
    Map<String, String> skipped() {
        return skipped;
    }

    private void inject(Fault<C> fault, long untilNs) throws IOException, Fault.Violation {
        String what = fault.inject(cluster, random);
        int lasts = SHORTEST_MS + random.nextInt(LONGEST_MS - SHORTEST_MS);
        log.accept("  " + what + ", for " + lasts + " ms");
        counts.merge(fault.kind(), 1L, Long::sum);
        pause(lasts);
        fault.heal(cluster);
        boolean recover = random.nextInt(100) < RECOVER_PERCENT;
        long pause = (long) (MAX_PAUSE_MS * random.nextDouble());
        if (recover && System.nanoTime() - untilNs < 0) {
            cluster.awaitReady();
        }
        pause(pause);
    }

    private static void pause(long ms) {
        long until = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(ms);
        while (System.nanoTime() - until < 0 && !Thread.currentThread().isInterrupted()) {
            LockSupport.parkNanos(until - System.nanoTime());
        }
    }
}
