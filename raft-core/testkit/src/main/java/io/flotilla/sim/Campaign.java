package io.flotilla.sim;

import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongFunction;

/** Runs many seeds in parallel. Each world runs on one thread, and shares nothing with the others. */
public final class Campaign {
    /**
     * A seed whose run failed.
     *
     * @param seed the seed
     * @param cause the failure
     */
    public record Failure(long seed, Throwable cause) {}

    /**
     * The totals of a campaign.
     *
     * @param seeds the number of seeds run
     * @param events the events of the runs that passed
     * @param faults the faults injected in those runs
     * @param virtualNs their virtual time
     * @param operations their successful client operations
     * @param undecided the runs whose linearizability check was too expensive to finish
     * @param threadNs the CPU time of all threads
     * @param failures in seed order
     */
    public record Result(
            long seeds,
            long events,
            long faults,
            long virtualNs,
            long operations,
            long undecided,
            long threadNs,
            List<Failure> failures) {
        /** Events per second of processor time. */
        public double eventsPerSecond() {
            return events * 1e9 / threadNs;
        }

        @Override
        public String toString() {
            return String.format(
                    Locale.ROOT,
                    "%d seeds, %d events, %d faults (%.0f a seed), %d client operations, %.1f virtual hours in %.0f"
                            + " processor seconds: %.0f events/s, %.1f virtual hours a minute; %d histories undecided; %d failed",
                    seeds,
                    events,
                    faults,
                    (double) faults / Math.max(1, seeds - failures.size()),
                    operations,
                    virtualNs / 3.6e12,
                    threadNs / 1e9,
                    eventsPerSecond(),
                    virtualNs / 60.0 / threadNs,
                    undecided,
                    failures.size());
        }
    }

    private final LongFunction<RunReport> run;
    private final int threads;
    private long seeds;
    private long events;
    private long faults;
    private long virtualNs;
    private long operations;
    private long undecided;
    private long threadNs;
    private final List<Failure> failures = new ArrayList<>();

    /** @param run runs one seed */
    public Campaign(LongFunction<RunReport> run, int threads) {
        this.run = run;
        this.threads = threads;
    }

    /** Runs {@code count} seeds from {@code first} on, or as many as begin within {@code maxNs}. Blocks. */
    public Result seeds(long first, long count, long maxNs) throws InterruptedException {
        AtomicLong next = new AtomicLong(first);
        long startNs = System.nanoTime();
        List<Thread> workers = new ArrayList<>();
        for (int i = 0; i < threads; i++) {
            Thread worker = new Thread(
                    () -> {
                        long seed = next.getAndIncrement();
                        while (seed < first + count && System.nanoTime() - startNs < maxNs) {
                            one(seed);
                            seed = next.getAndIncrement();
                        }
                    },
                    "simulation-" + i);
            workers.add(worker);
            worker.start();
        }
        for (Thread worker : workers) {
            worker.join();
        }
        synchronized (this) {
            failures.sort(java.util.Comparator.comparingLong(Failure::seed));
            return new Result(seeds, events, faults, virtualNs, operations, undecided, threadNs, List.copyOf(failures));
        }
    }

    private static long cpuNs() {
        return ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
    }

    private void one(long seed) {
        long startNs = cpuNs();
        RunReport report = null;
        Throwable cause = null;
        try {
            report = run.apply(seed);
        } catch (Throwable e) { // any exception or error fails the seed
            cause = e;
        }
        synchronized (this) {
            seeds++;
            threadNs += cpuNs() - startNs;
            if (report != null) {
                events += report.events();
                faults += report.faults();
                virtualNs += report.virtualNs();
                operations += report.operations();
                undecided += report.judged() ? 0 : 1;
            } else if (cause != null) {
                failures.add(new Failure(seed, cause));
            }
        }
    }
}
