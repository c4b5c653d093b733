package io.flotilla.example.kv.cli;

import java.io.IOException;
import java.net.http.HttpTimeoutException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Probes the nodes' health, so that a command avoids nodes that are stopped, frozen or cut off. */
final class EndpointWatch {
    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(2);
    private static final long CHECK_MS = 1_000;

    /** Sends a GET request, and returns its HTTP status. */
    interface Probe {
        int status(String address, String path, Duration timeout) throws IOException, InterruptedException;
    }

    /** The result of a probe, best first. {@code FAILED} is a quick failure, which the request itself will explain. */
    private enum State {
        READY,
        UNREADY,
        FAILED,
        UNRESPONSIVE
    }

    private final Probe probe;

    EndpointWatch(Probe probe) {
        this.probe = probe;
    }

    /**
     * Returns the position of the first ready node, searching from {@code start}. If none is ready, chooses the node
     * with the best {@link State}.
     */
    int choose(List<String> addresses, int start) throws IOException, InterruptedException {
        List<Future<State>> states = addresses.stream()
                .map(address -> inBackground(() -> probeState(address, "/readyz")))
                .toList();
        int best = start;
        State bestState = State.UNRESPONSIVE;
        try {
            for (int i = start; i < start + addresses.size() && bestState != State.READY; i++) {
                State state = states.get(i % addresses.size()).get();
                if (state.compareTo(bestState) < 0) {
                    best = i;
                    bestState = state;
                }
            }
        } catch (ExecutionException e) {
            throw rethrow(e);
        }
        return best;
    }

    /** Whether the node leaves a probe unanswered. */
    boolean isUnresponsive(String address) throws InterruptedException {
        return probeState(address, "/healthz") == State.UNRESPONSIVE;
    }

    /**
     * Runs a possibly slow request, and gives up if its node stops answering probes.
     *
     * @throws HttpTimeoutException if the node has stopped answering; the request may have reached it
     */
    <T> T callWhileResponsive(String address, Callable<T> request) throws IOException, InterruptedException {
        Future<T> response = inBackground(request);
        try {
            while (true) {
                try {
                    return response.get(CHECK_MS, TimeUnit.MILLISECONDS);
                } catch (TimeoutException e) {
                    if (isUnresponsive(address) && !response.isDone()) {
                        throw new HttpTimeoutException("it has stopped answering");
                    }
                }
            }
        } catch (ExecutionException e) {
            throw rethrow(e);
        } finally {
            response.cancel(true);
        }
    }

    private State probeState(String address, String path) throws InterruptedException {
        try {
            return probe.status(address, path, PROBE_TIMEOUT) == 200 ? State.READY : State.UNREADY;
        } catch (HttpTimeoutException e) {
            return State.UNRESPONSIVE;
        } catch (IOException e) {
            return State.FAILED;
        }
    }

    /**
     * Throws the failure of background work if it is an I/O error, and otherwise returns it as an unchecked exception.
     */
    static RuntimeException rethrow(ExecutionException e) throws IOException {
        if (e.getCause() instanceof IOException failure) {
            throw failure;
        }
        return e.getCause() instanceof RuntimeException failure ? failure : new IllegalStateException(e);
    }

    /** Runs work on a new daemon thread. */
    static <T> Future<T> inBackground(Callable<T> work) {
        FutureTask<T> task = new FutureTask<>(work);
        Thread thread = new Thread(task, "kv-request");
        thread.setDaemon(true);
        thread.start();
        return task;
    }
}
