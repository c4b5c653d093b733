package io.flotilla.example.jobs.demo;

import io.flotilla.example.infrastructure.HostProcess;
import io.flotilla.example.infrastructure.Hosts;
import io.flotilla.example.jobs.Job;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.agrona.IoUtil;

/** Creates, uses and destroys tenants while hosts are killed, wiped and drained. Prints the audit as JSON. */
public final class JobsDemo {
    private static final int JOBS_PER_TENANT = 20;
    /** These tenants are filled before the faults, and emptied after them. */
    private static final int LASTING_TENANTS = 10;

    private static final int CLIENTS = 4;

    private final Hosts hosts;
    private final Audit audit = new Audit();
    private final AtomicLong lastTenant = new AtomicLong(LASTING_TENANTS);
    private volatile boolean faultsEnded;

    private JobsDemo(Hosts hosts) {
        this.hosts = hosts;
    }

    /** The argument is an empty directory. Exits with 1 if the audit fails. */
    public static void main(String[] args) throws Exception {
        boolean passed;
        try (var hosts = new Hosts(JobsServer.class, Path.of(args[0]))) {
            passed = new JobsDemo(hosts).run(Path.of(args[0]));
        }
        System.exit(passed ? 0 : 1);
    }

    private boolean run(Path directory) throws Exception {
        hosts.start(Hosts.IDS);
        call("configure");
        inParallel(LASTING_TENANTS, tenant -> {
                    call("create", tenant);
                    produce(tenant);
                })
                .join();
        CompletableFuture<?> clients = inParallel(CLIENTS, client -> cycleTenants());
        injectFaults(directory);
        faultsEnded = true;
        clients.join();
        inParallel(LASTING_TENANTS, tenant -> consume(tenant, clients)).join();
        int ready = awaitReadyHosts();
        Audit.Counts counts = audit.counts();
        System.out.printf(
                "{\"tenants\":%s,\"acked\":%s,\"lost\":%s,\"applied_twice\":%s,\"fired_early\":%s,\"redelivered\":%s,\"hosts_ready\":%s}%n",
                lastTenant,
                counts.acked(),
                counts.lost(),
                counts.appliedTwice(),
                counts.firedEarly(),
                counts.redelivered(),
                ready);
        return counts.passed() && ready == Hosts.IDS.size();
    }

    private void injectFaults(Path directory) throws Exception {
        Thread.sleep(1_000);
        System.out.println("killing h2");
        hosts.remove("h2").kill();
        Thread.sleep(3_000);
        restart("h2");
        System.out.println("wiping h3");
        hosts.remove("h3").kill();
        IoUtil.delete(directory.resolve("h3").toFile(), false);
        restart("h3");
        System.out.println("draining h4");
        HostProcess drained = hosts.remove("h4");
        drained.call("drain");
        drained.stop();
        restart("h4");
    }

    private void restart(String hostId) throws Exception {
        hosts.start(List.of(hostId));
        if (awaitReadyHosts() < Hosts.IDS.size()) {
            throw new IllegalStateException(
                    "not all hosts are ready after the restart of " + hostId + "; see their logs");
        }
    }

    /** Waits until each host has reported once that it is ready. Returns the number of those hosts. */
    private int awaitReadyHosts() throws InterruptedException {
        List<String> waiting = new ArrayList<>(Hosts.IDS);
        long startNs = System.nanoTime();
        while (!waiting.isEmpty() && System.nanoTime() - startNs < Hosts.TIMEOUT.toNanos()) {
            Thread.sleep(200);
            waiting.removeIf(id -> Boolean.parseBoolean(hosts.get(id).call("ready")));
        }
        return Hosts.IDS.size() - waiting.size();
    }

    private void cycleTenants() {
        while (!faultsEnded) {
            long tenant = lastTenant.incrementAndGet();
            call("create", tenant);
            consume(tenant, inParallel(1, producer -> produce(tenant)));
            call("destroy", tenant);
        }
    }

    private void produce(long tenant) {
        for (int i = 0; i < JOBS_PER_TENANT; i++) {
            // A retry uses a new payload, because the failed call may have added its job.
            audit.onEnqueued(Hosts.retry(() -> {
                String payload = UUID.randomUUID().toString();
                hosts.any().call("enqueue", tenant, payload);
                return payload;
            }));
        }
    }

    /** Empties a queue. Abandons some first deliveries, so that their visibility timeouts expire. */
    private void consume(long tenant, CompletableFuture<?> producer) {
        long startNs = System.nanoTime();
        while (!producer.isDone() || !call("size", tenant).equals("0")) {
            long requestedNs = System.nanoTime();
            if (requestedNs - startNs > Hosts.TIMEOUT.toNanos()) {
                throw new IllegalStateException(
                        "the queue of tenant " + tenant + " is not empty after " + Hosts.TIMEOUT);
            }
            String[] fields = call("claim", tenant).split(" ", -1);
            if (fields.length == 3) {
                Job job = new Job(Long.parseLong(fields[0]), Integer.parseInt(fields[1]), fields[2]);
                audit.onDelivered(job, requestedNs, System.nanoTime());
                if (job.deliveries() > 1 || job.id() % 5 != 0) {
                    call("complete", tenant, job.id());
                    audit.onCompleted(job);
                }
            }
        }
        producer.join();
    }

    private String call(Object... request) {
        return Hosts.retry(() -> hosts.any().call(request));
    }

    /** Runs the task for 1 to {@code count}, each on its own thread. */
    private static CompletableFuture<?> inParallel(int count, IntConsumer task) {
        Executor threads = work -> {
            Thread thread = new Thread(work);
            thread.setDaemon(true);
            thread.start();
        };
        return CompletableFuture.allOf(IntStream.rangeClosed(1, count)
                .mapToObj(number -> CompletableFuture.runAsync(() -> task.accept(number), threads))
                .toArray(CompletableFuture<?>[]::new));
    }
}
