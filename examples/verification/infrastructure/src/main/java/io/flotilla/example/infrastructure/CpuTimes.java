package io.flotilla.example.infrastructure;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntConsumer;
import java.util.stream.Stream;

/**
 * The CPU time of some JVMs, from Linux's counts for each thread. Immutable. */
public final class CpuTimes {
    private static final String COMPILER = "compiler";

    private static final String ENDED = "ended";
    private static final int WINDOW_SECONDS = 10;
    private static final int MAX_WINDOWS = 60;

    /** @param compilerSeconds the CPU time that the JIT compilers of all processes have taken since their start */
    public record WarmUp(int seconds, long compilerSeconds) {}

    private record Task(Path directory, String kind) {}

    private final Map<Task, Long> nanos;
    private final long totalNanos;

    private CpuTimes(Map<Task, Long> nanos, long totalNanos) {
        this.nanos = nanos;
        this.totalNanos = totalNanos;
    }

    public static CpuTimes of(Collection<Long> pids) {
        Map<Task, Long> nanos = new HashMap<>();
        long total = 0;
        for (long pid : pids) {
            total += ProcessHandle.of(pid)
                    .flatMap(each -> each.info().totalCpuDuration())
                    .orElseThrow()
                    .toNanos();
            try (Stream<Path> threads = Files.list(Path.of("/proc/" + pid + "/task"))) {
                threads.forEach(thread -> add(thread, nanos));
            } catch (IOException e) {
                throw new UncheckedIOException("the CPU times of threads need Linux", e);
            }
        }
        return new CpuTimes(nanos, total);
    }

    /**
     * Runs a load until the compilers take under a tenth of the CPU time, for at most ten minutes.
     *
     * @param load gets the seconds for which it runs
     */
    public static WarmUp warmUp(Collection<Long> pids, IntConsumer load) {
        CpuTimes before = of(pids);
        for (int windows = 1; ; windows++) {
            load.accept(WINDOW_SECONDS);
            CpuTimes after = of(pids);
            CpuTimes used = after.since(before);
            if (10 * used.compilerNanos() < used.totalNanos() || windows == MAX_WINDOWS) {
                return new WarmUp(windows * WINDOW_SECONDS, Math.round(after.compilerNanos() / 1e9));
            }
            before = after;
        }
    }

    public CpuTimes since(CpuTimes earlier) {
        Map<Task, Long> difference = new HashMap<>(nanos);
        difference.replaceAll((task, time) -> time - earlier.nanos.getOrDefault(task, 0L));
        return new CpuTimes(difference, totalNanos - earlier.totalNanos);
    }

    /** The time of the threads that have ended is under {@code ended}. */
    public Map<String, Long> nanosByKind() {
        Map<String, Long> kinds = new TreeMap<>(Map.of(ENDED, totalNanos));
        nanos.forEach((task, time) -> {
            kinds.merge(task.kind, time, Long::sum);
            kinds.merge(ENDED, -time, Long::sum);
        });
        return kinds;
    }

    public long compilerNanos() {
        return nanosByKind().getOrDefault(COMPILER, 0L);
    }

    public long totalNanos() {
        return totalNanos;
    }

    private static void add(Path thread, Map<Task, Long> nanos) {
        try {
            String kind = kindOf(Files.readString(thread.resolve("comm")).strip());
            long time =
                    Long.parseLong(Files.readString(thread.resolve("schedstat")).split(" ", 2)[0]);
            nanos.put(new Task(thread, kind), time);
        } catch (IOException e) {
            // the thread has ended
        }
    }

    /** Linux keeps 15 characters of a name. */
    private static String kindOf(String name) {
        return name.contains("Compiler")
                ? COMPILER
                : name.replaceFirst("^flotilla-(h\\d-)?", "").replaceAll("[-# ]?\\d+|[^\\w:-]", "");
    }
}
