package io.flotilla.example.chaos.coordination;

import io.flotilla.example.kv.thrift.KeyValueException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** Threads that each repeat one step until they are stopped. One thread starts and stops them. */
final class Workers {
    private static final int PAUSE_MS = 50;
    private static final int TIMEOUT_SECONDS = 60;

    private final List<Thread> threads = new ArrayList<>();
    private final Findings findings;
    private final Random seeds;
    private volatile boolean running = true;

    Workers(Findings findings, long seed) {
        this.findings = findings;
        this.seeds = new Random(seed);
    }

    /** A failed request ends only the step. Any other exception fails the run. */
    void start(String name, Consumer<Random> step) {
        Random random = new Random(seeds.nextLong());
        Thread thread = new Thread(
                () -> {
                    while (running) {
                        succeeds(() -> step.accept(random));
                        pause(PAUSE_MS);
                    }
                },
                name);
        thread.setDaemon(true);
        thread.setUncaughtExceptionHandler((failed, e) -> {
            e.printStackTrace();
            findings.fail(name + " failed: " + e);
        });
        threads.add(thread);
        thread.start();
    }

    boolean isRunning() {
        return running;
    }

    /** Lets each thread end after its current step. */
    void stop() {
        running = false;
    }

    void stopAndWait() {
        stop();
        if (!await(() -> threads.stream().noneMatch(Thread::isAlive))) {
            findings.fail("these clients did not finish: "
                    + threads.stream()
                            .filter(Thread::isAlive)
                            .map(Thread::getName)
                            .toList());
        }
    }

    /** Runs requests, and returns false if one fails. */
    static boolean succeeds(Runnable requests) {
        return holds(() -> {
            requests.run();
            return true;
        });
    }

    /** Polls a condition, in which a failed request counts as false. Returns false after a minute. */
    static boolean await(BooleanSupplier condition) {
        long beginNs = System.nanoTime();
        while (!holds(condition)) {
            if (System.nanoTime() - beginNs > TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS)) {
                return false;
            }
            pause(PAUSE_MS);
        }
        return true;
    }

    private static boolean holds(BooleanSupplier condition) {
        try {
            return condition.getAsBoolean();
        } catch (CompletionException e) {
            if (e.getCause() instanceof KeyValueException) {
                return false;
            }
            throw e;
        }
    }

    static void pause(long ms) {
        // parkNanos can return early, as with a permit that an earlier join has left.
        long untilNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(ms);
        while (System.nanoTime() - untilNs < 0 && !Thread.currentThread().isInterrupted()) {
            LockSupport.parkNanos(untilNs - System.nanoTime());
        }
    }
}
