package io.flotilla.example.chaos;

import io.flotilla.history.EventType;
import io.flotilla.history.Function;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

/**
 * Clients that read, write, compare-and-set and delete a few contended keys, with unique values. Occasionally they
 * write a new key once, which must be present at the end if the write was acknowledged.
 */
public final class Workload {
    private static final int KEYS = 5;
    private static final int CLIENTS = 10;
    private static final int BATCH_CLIENTS = 2;
    private static final int FIRST_BATCH_PROCESS = 100;
    private static final int ONCE_PERCENT = 3;
    private static final int WRITE_PERCENT = 40;
    private static final int DELETE_PERCENT = 7;
    private static final int CAS_PERCENT_OF_WRITES = 40;
    private static final long PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(12);
    /**
     * The pause after a failed operation. A node that is down fails requests at once, which would flood the history.
     */
    private static final long BACK_OFF_NS = TimeUnit.MILLISECONDS.toNanos(200);

    /** Timeouts of the final reads: for one contended key, and since the last write-once key that was found. */
    private static final long LAST_READ_NS = TimeUnit.SECONDS.toNanos(5);

    private static final long LAST_READS_NS = TimeUnit.SECONDS.toNanos(60);

    private final TargetCluster cluster;
    private final long seed;
    private final Recorder recorder;
    private final List<Thread> threads = new ArrayList<>();
    private final Queue<String> acknowledgedOnce = new ConcurrentLinkedQueue<>();
    private volatile boolean stopped;

    Workload(TargetCluster cluster, Recorder recorder, long seed) {
        this.cluster = cluster;
        this.seed = seed;
        this.recorder = recorder;
        for (int i = 0; i < CLIENTS; i++) {
            int client = i;
            Thread thread = new Thread(() -> run(client, new Random(seed + client)), "client-" + client);
            thread.setDaemon(true);
            threads.add(thread);
        }
    }

    /** Returns the keys that all clients read and write. */
    public static List<String> contendedKeys() {
        return IntStream.range(0, KEYS).mapToObj(Workload::key).toList();
    }

    /** Returns the value of a write-once key. */
    public static String valueOf(String key) {
        return "value of " + key;
    }

    /** Returns the write-once keys that have been acknowledged so far. Any thread may call it. */
    public List<String> acknowledgedWriteOnceKeys() {
        return List.copyOf(acknowledgedOnce);
    }

    /** Adds clients that send batches over Thrift. Call it before {@link #start}. */
    void addBatchClients(Deployment deployment) {
        for (int i = 0; i < BATCH_CLIENTS; i++) {
            int process = FIRST_BATCH_PROCESS + KEYS * i;
            Thread thread =
                    new Thread(() -> runBatches(deployment, process, new Random(seed + process)), "client-" + process);
            thread.setDaemon(true);
            threads.add(thread);
        }
    }

    void start() {
        for (int i = 0; i < KEYS; i++) {
            recorder.watch(key(i));
        }
        threads.forEach(Thread::start);
    }

    /** Stops the clients, and waits for their operations in flight. */
    void stop() throws InterruptedException {
        stopped = true;
        for (Thread thread : threads) {
            thread.join();
        }
        recorder.stopWatching();
    }

    /**
     * Reads every contended key and every acknowledged write-once key on every node. Reads of contended keys join the
     * history.
     *
     * @return the number of write-once keys that are missing or unreadable on any node
     */
    int countLostKeys() {
        int lost = 0;
        int process = CLIENTS;
        for (int node = 0; node < cluster.endpoints(); node++) {
            try (Client client = cluster.client(process + node, recorder)) {
                for (int i = 0; i < KEYS; i++) {
                    read(client, node, key(i));
                }
            }
        }
        long until = System.nanoTime() + LAST_READS_NS;
        for (String key : acknowledgedOnce) {
            if (isEverywhere(key, until)) {
                until = System.nanoTime() + LAST_READS_NS;
            } else {
                lost++;
            }
        }
        return lost;
    }

    private boolean isEverywhere(String key, long untilNs) {
        boolean everywhere = true;
        for (int node = 0; node < cluster.endpoints(); node++) {
            everywhere = everywhere && cluster.reads(node, key, valueOf(key), untilNs);
        }
        return everywhere;
    }

    private static void read(Client client, int node, String key) {
        long begin = System.nanoTime();
        while (client.run(node, Function.READ, key, null) != EventType.OK && System.nanoTime() - begin < LAST_READ_NS) {
            LockSupport.parkNanos(PAUSE_NS);
        }
    }

    private void run(int number, Random random) {
        int written = 0;
        try (Client client = cluster.client(number, recorder)) {
            while (!stopped) {
                int node = random.nextInt(cluster.endpoints());
                String value = "c" + number + "-" + written++;
                boolean once = random.nextInt(100) < ONCE_PERCENT;
                boolean good = once ? writeOnce(client, node, "once-" + value) : runRandom(client, node, value, random);
                pause(good, random);
            }
        }
    }

    /** Each batch has one to three different keys. */
    private void runBatches(Deployment deployment, int firstProcess, Random random) {
        int written = 0;
        try (BatchClient client = new BatchClient(firstProcess, deployment, recorder)) {
            while (!stopped) {
                List<BatchClient.Step> steps = new ArrayList<>();
                int firstKey = random.nextInt(KEYS);
                for (int i = random.nextInt(3); i >= 0; i--) {
                    Function function = randomFunction(random);
                    String value = function == Function.WRITE ? "c" + firstProcess + "-" + written++ : null;
                    steps.add(new BatchClient.Step(function, key((firstKey + i) % KEYS), value));
                }
                pause(client.run(steps), random);
            }
        }
    }

    private static void pause(boolean succeeded, Random random) {
        LockSupport.parkNanos((long) ((succeeded ? PAUSE_NS : BACK_OFF_NS) * 2 * random.nextDouble()));
    }

    private boolean writeOnce(Client client, int node, String key) {
        boolean acknowledged = client.run(node, Function.WRITE, key, valueOf(key)) == EventType.OK;
        if (acknowledged) {
            acknowledgedOnce.add(key);
        }
        return acknowledged;
    }

    private static boolean runRandom(Client client, int node, String value, Random random) {
        Function function = randomFunction(random);
        String key = key(random.nextInt(KEYS));
        if (function == Function.WRITE && random.nextInt(100) < CAS_PERCENT_OF_WRITES) {
            return client.replace(node, key, value);
        }
        return client.run(node, function, key, function == Function.WRITE ? value : null) == EventType.OK;
    }

    private static Function randomFunction(Random random) {
        int drawn = random.nextInt(100);
        return drawn < WRITE_PERCENT
                ? Function.WRITE
                : drawn < WRITE_PERCENT + DELETE_PERCENT ? Function.DELETE : Function.READ;
    }

    private static String key(int number) {
        return "k" + number;
    }
}
