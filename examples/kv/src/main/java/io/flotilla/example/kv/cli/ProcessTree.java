package io.flotilla.example.kv.cli;

import java.util.ArrayDeque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.stream.Collectors;

/** A process and its descendants. A descendant that was listed once stays known after its parent exits. Not thread safe. */
final class ProcessTree {
    private static final long REFRESH_NS = 500_000_000L;

    /** Parents come before their children. */
    private Set<ProcessHandle> known;

    private long refreshedNs = System.nanoTime();

    ProcessTree(ProcessHandle root) {
        known = Set.of(root);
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
        Map<Optional<ProcessHandle>, List<ProcessHandle>> children =
                ProcessHandle.allProcesses().collect(Collectors.groupingBy(ProcessHandle::parent));
        Queue<ProcessHandle> pending = new ArrayDeque<>(known);
        known = new LinkedHashSet<>();
        for (ProcessHandle process = pending.poll(); process != null; process = pending.poll()) {
            if (process.isAlive() && known.add(process)) {
                pending.addAll(children.getOrDefault(Optional.of(process), List.of()));
            }
        }
        refreshedNs = System.nanoTime();
    }
}
