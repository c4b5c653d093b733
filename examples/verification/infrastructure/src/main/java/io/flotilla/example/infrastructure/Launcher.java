package io.flotilla.example.infrastructure;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Owns the processes of one cluster, and ends them when it is closed or when this JVM exits. Thread safe. */
public final class Launcher<P extends ChildProcess> implements AutoCloseable {
    private final Map<String, P> processes = new LinkedHashMap<>();
    private final Thread atExit = new Thread(this::endAll, "end-cluster");
    private boolean closed;

    public Launcher() {
        Runtime.getRuntime().addShutdownHook(atExit);
    }

    /** Adds a process, and ends an earlier one with its id. After {@link #close}, the process cannot be started. */
    public synchronized P add(P process) {
        P earlier = processes.put(process.id(), process);
        if (earlier != null) {
            earlier.end();
        }
        if (closed) {
            process.end();
        }
        return process;
    }

    public synchronized P get(String id) {
        return Objects.requireNonNull(processes.get(id), id);
    }

    /** The processes in the order of their addition, running or not. */
    public synchronized List<P> all() {
        return List.copyOf(processes.values());
    }

    /** Ends a process, and forgets it. */
    public synchronized void remove(String id) {
        get(id).end();
        processes.remove(id);
    }

    @Override
    public void close() {
        endAll();
        try {
            Runtime.getRuntime().removeShutdownHook(atExit);
        } catch (IllegalStateException exiting) {
            // Another hook has called this method.
        }
    }

    private synchronized void endAll() {
        closed = true;
        processes.values().forEach(ChildProcess::end);
    }
}
