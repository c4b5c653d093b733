package io.flotilla.example.kv.cli;

import java.io.File;
import java.util.ArrayDeque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A process and its descendants. A descendant that was listed once stays known after its parent exits. Not thread safe.
 */
final class ProcessTree {
    private static final long REFRESH_NS = 500_000_000L;

    /** Parents come before their children. */
    private final Set<ProcessHandle> known = new LinkedHashSet<>();

    private long refreshedNs = System.nanoTime();

    ProcessTree(ProcessHandle root) {
        known.add(root);
    }

    void refreshIfDue() {
        if (System.nanoTime() - refreshedNs > REFRESH_NS) {
            refresh();
        }
    }

    boolean isAlive() {
        return known.stream().anyMatch(ProcessHandle::isAlive);
    }

    void terminate() {
        refresh();
        known.forEach(ProcessHandle::destroy);
    }

    void kill() {
        refresh();
        known.forEach(ProcessHandle::destroyForcibly);
    }

    /** Reads the process table once. {@link ProcessHandle#descendants} would read it for every known process. */
    private void refresh() {
        known.removeIf(process -> !process.isAlive());
        Set<Long> knownPids = known.stream().map(ProcessHandle::pid).collect(Collectors.toSet());
        Map<Optional<ProcessHandle>, List<ProcessHandle>> children = allPids()
                .filter(pid -> !knownPids.contains(pid))
                .flatMap(pid -> ProcessHandle.of(pid).stream())
                .collect(Collectors.groupingBy(ProcessHandle::parent));
        Queue<ProcessHandle> pending = new ArrayDeque<>(known);
        for (ProcessHandle process = pending.poll(); process != null; process = pending.poll()) {
            known.add(process);
            pending.addAll(children.getOrDefault(Optional.of(process), List.of()));
        }
        refreshedNs = System.nanoTime();
    }

    /**
     * Prefers /proc, because {@link ProcessHandle#allProcesses} starts over for as long as the number of processes
     * grows.
     */
    private static Stream<Long> allPids() {
        String[] names = new File("/proc/self").exists() ? new File("/proc").list() : null;
        return names == null
                ? ProcessHandle.allProcesses().map(ProcessHandle::pid)
                : Stream.of(names)
                        .filter(name -> Character.isDigit(name.charAt(0)))
                        .map(Long::valueOf);
    }
}
