package io.flotilla.example.benchmark;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The CPU time and allocation of this JVM's live Java threads so far, by kind of thread. */
record ThreadCosts(Map<String, Long> cpuNanos, Map<String, Long> allocatedBytes) {
    /**
     * The roles that appear in the names of Flotilla's threads. By default, the step workers run on the "net" threads.
     */
    private static final List<String> KINDS = List.of("net", "step", "log", "apply", "callback", "read", "snapshot");

    private static final String OTHER = "other";

    static ThreadCosts read() {
        ThreadMXBean threads = ManagementFactory.getPlatformMXBean(ThreadMXBean.class);
        ThreadCosts costs = new ThreadCosts(new TreeMap<>(), new TreeMap<>());
        for (ThreadInfo thread : threads.getThreadInfo(threads.getAllThreadIds())) {
            if (thread != null) {
                String kind = kindOf(thread.getThreadName());
                long id = thread.getThreadId();
                costs.cpuNanos.merge(kind, Math.max(0, threads.getThreadCpuTime(id)), Long::sum);
                costs.allocatedBytes.merge(kind, Math.max(0, threads.getThreadAllocatedBytes(id)), Long::sum);
            }
        }
        return costs;
    }

    static String kindOf(String threadName) {
        List<String> words = List.of(threadName.split("-", -1));
        return KINDS.stream().filter(words::contains).findFirst().orElse(OTHER);
    }

    long totalAllocatedBytes() {
        return allocatedBytes.values().stream().mapToLong(Long::longValue).sum();
    }

    /**
     * Adds each kind's costs per operation since {@code earlier}.
     *
     * @param processCpuNanos the CPU time of the process meanwhile. The part that no Java thread used, mostly for
     *     garbage collection and compilation, counts as "jvm"
     */
    void putSince(ThreadCosts earlier, long processCpuNanos, long ops, JsonLine line) {
        long remainingNanos = processCpuNanos;
        for (Map.Entry<String, Long> each : cpuNanos.entrySet()) {
            String kind = each.getKey();
            long nanos = each.getValue() - earlier.cpuNanos.getOrDefault(kind, 0L);
            long bytes = allocatedBytes.getOrDefault(kind, 0L) - earlier.allocatedBytes.getOrDefault(kind, 0L);
            remainingNanos -= nanos;
            line.put(kind + "_cpu_ns_per_op", nanos / ops).put(kind + "_alloc_bytes_per_op", bytes / ops);
        }
        line.put("jvm_cpu_ns_per_op", Math.max(0, remainingNanos) / ops);
    }
}
