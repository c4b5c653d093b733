package io.flotilla.example.kv.demo;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

/** Reads every key linearizably through one node, and compares the values. */
final class Verification {
    private static final long GIVE_UP_NS = TimeUnit.SECONDS.toNanos(30);
    private static final long PAUSE_NS = 20_000_000;

    private final Records records;
    private final NodeProcess node;
    private final AtomicInteger next = new AtomicInteger();
    private final AtomicInteger correct = new AtomicInteger();
    private final AtomicInteger wrong = new AtomicInteger();
    private final AtomicInteger unread = new AtomicInteger();
    private final List<Thread> threads = new ArrayList<>();

    Verification(Records records, NodeProcess node) {
        this.records = records;
        this.node = node;
    }

    /** Starts the reads on {@code clients} connections. */
    void start(int clients) {
        for (int i = 0; i < clients; i++) {
            Thread thread = new Thread(this::readAll, "reader-" + i);
            thread.setDaemon(true);
            threads.add(thread);
            thread.start();
        }
    }

    boolean isDone() {
        return threads.stream().noneMatch(Thread::isAlive);
    }

    /** Returns the number of keys checked so far. */
    int checkedCount() {
        return correct.get() + wrong.get() + unread.get();
    }

    /** Returns the number of keys with the expected value. */
    int correctCount() {
        return correct.get();
    }

    /** Returns the number of keys that are missing or have a wrong value. */
    int wrongCount() {
        return wrong.get();
    }

    /** Returns the number of keys whose read timed out. */
    int timedOutCount() {
        return unread.get();
    }

    private void readAll() {
        try (NodeClient client = new NodeClient(node.httpPort())) {
            for (int number = next.getAndIncrement(); number < records.count(); number = next.getAndIncrement()) {
                read(client, number);
            }
        }
    }

    private void read(NodeClient client, int number) {
        long begin = System.nanoTime();
        while (System.nanoTime() - begin < GIVE_UP_NS) {
            try {
                NodeClient.Reply reply = client.get(records.key(number));
                if (reply.status() == 200 || reply.status() == 404) {
                    boolean same = reply.status() == 200 && Arrays.equals(reply.body(), records.value(number));
                    (same ? correct : wrong).incrementAndGet();
                    return;
                }
            } catch (IOException e) {
                // retried below
            }
            LockSupport.parkNanos(PAUSE_NS);
        }
        unread.incrementAndGet();
    }
}
