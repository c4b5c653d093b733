package io.flotilla.sim.work;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.ProposalResult;
import io.flotilla.Routing;
import io.flotilla.client.SessionCommand;
import io.flotilla.sim.SeededNumbers;
import io.flotilla.sim.Setting;
import io.flotilla.sim.SimHost;
import io.flotilla.sim.World;
import io.flotilla.sim.check.GroupFacts;
import io.flotilla.sim.check.Invariant;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Closed-loop clients: each sends a request to a host, waits for the response, pauses, and repeats. They check part of
 * {@link Invariant#CALLS_END}: a request completes by its deadline, within the promised accuracy, unless its host
 * dies.
 */
public final class Clients {
    /** A rejected client waits at least an election timeout divided by this. */
    private static final long BACKOFF_DIVISOR = 4;
    /** The interval between deadline checks on a host that was paused or slow. */
    private static final long DISTURBED_NS = 1_000_000_000L;

    private final World world;
    private final Workload workload;
    private final SeededNumbers numbers;
    private final List<Pending> pending = new ArrayList<>();
    private final SessionClients sessions;
    /** Repeats that found no running host, or became due after {@link #stop}. */
    private final List<Operation> deferred = new ArrayList<>();

    private boolean stopped;
    private long succeeded;

    public Clients(World world, Workload workload, long seed) {
        this.world = world;
        this.workload = workload;
        this.numbers = new SeededNumbers(seed);
        this.sessions = new SessionClients(world, numbers, this::repeat);
    }

    /** An operation in flight. */
    private static final class Pending {
        final Operation operation;
        final SimHost host;
        final long life;
        final long sinceNs;
        final long timeoutNs;
        final Runnable whenEnded;
        boolean ended;

        @Nullable
        CompletableFuture<?> future;

        Pending(Operation operation, SimHost host, long sinceNs, long timeoutNs, Runnable whenEnded) {
            this.operation = operation;
            this.host = host;
            this.life = host.life();
            this.sinceNs = sinceNs;
            this.timeoutNs = timeoutNs;
            this.whenEnded = whenEnded;
        }

        /** Whether the host has responded, even if the client has not yet processed that. */
        boolean isAnswered() {
            return future == null || future.isDone();
        }
    }

    /** A client's concurrent requests. It pauses again when all have completed. */
    private static final class Burst {
        long open;
        boolean refused;

        Burst(long open) {
            this.open = open;
        }
    }

    /** Starts all clients. */
    public void start() {
        for (int i = 0; i < world.shape().get(Setting.CLIENTS); i++) {
            think(false);
        }
        if (world.shape().is(Setting.STEADY_LOAD)) {
            sendSteadily();
        }
    }

    private void sendSteadily() {
        world.after(1_000_000_000 / world.shape().get(Setting.STEADY_LOAD), () -> {
            if (!stopped) {
                sendSteadily();
                call(
                        workload.next(world, numbers),
                        world.host(1 + numbers.below(world.hosts().size())),
                        () -> {});
            }
        });
    }

    /** Stops sending new requests. */
    public void stop() {
        stopped = true;
    }

    /** The number of operations in flight. */
    public int pending() {
        return pending.size();
    }

    /** Operations that succeeded. */
    public long succeeded() {
        return succeeded;
    }

    /**
     * Schedules a client's next request. A rejected client backs off and sends only one, so that a run is not spent on
     * leaderless groups.
     */
    private void think(boolean refused) {
        if (!stopped) {
            long us = world.shape().get(Setting.THINK_US);
            us = refused ? Math.max(us, 1000 * world.shape().get(Setting.ELECTION_MS) / BACKOFF_DIVISOR) : us;
            world.after(1000 * (us / 2 + numbers.below(us + 1)), () -> next(refused));
        }
    }

    private void next(boolean refused) {
        if (stopped) {
            return;
        }
        SimHost host = world.host(1 + numbers.below(world.shape().get(Setting.HOSTS)));
        long most = refused ? 1 : world.shape().get(Setting.BURST);
        Burst burst = new Burst(most == 1 ? 1 : 1 + numbers.below(most));
        for (long left = burst.open; left > 0; left--) {
            Operation operation = workload.next(world, numbers);
            if (!call(operation, host, () -> answered(burst, operation.refused()))) {
                answered(burst, true);
            }
        }
    }

    private void repeat(Operation repeat) {
        SimHost host = world.host(1 + numbers.below(world.shape().get(Setting.HOSTS)));
        if (stopped || !call(repeat, host, () -> {})) {
            deferred.add(repeat);
        }
    }

    /** Returns the repeats of session commands that were not sent. */
    public List<Operation> deferredRepeats() {
        return List.copyOf(deferred);
    }

    private void answered(Burst burst, boolean refused) {
        burst.refused |= refused;
        if (--burst.open == 0) {
            think(burst.refused);
        }
    }

    /** Sends an operation to a host. Returns false if the host is down, or has no replica of the group. */
    public boolean call(Operation operation, SimHost host, Runnable whenEnded) {
        return call(operation, host, world.shape().get(Setting.TIMEOUT_MS) * 1_000_000, whenEnded);
    }

    /** As {@link #call(Operation, SimHost, Runnable)}, with another deadline. */
    public boolean call(Operation operation, SimHost host, long timeoutNs, Runnable whenEnded) {
        NodeHost node = host.askable();
        if (node == null || (host.replicaOf(operation.group()) == 0 && !operation.isRepeat())) {
            return false;
        }
        GroupFacts group = world.facts().group(operation.group());
        world.count(World.CALL, host.number());
        world.note(operation.command());
        operation.ask(host);
        world.checkers().onCall(group, operation);
        Pending entry = new Pending(operation, host, world.nowNs(), timeoutNs, whenEnded);
        pending.add(entry);
        if (!operation.isRepeat()) {
            workload.called(world, operation);
        }
        ask(entry, node);
        return true;
    }

    private void ask(Pending entry, NodeHost node) {
        Operation operation = entry.operation;
        Duration timeout = Duration.ofNanos(entry.timeoutNs);
        if (operation.kind() == Operation.Kind.STALE_READ) {
            stale(entry, node);
            return;
        }
        byte[] payload = operation.payload().clone();
        CompletableFuture<?> future = send(entry.host, node, operation, payload, timeout);
        Arrays.fill(payload, (byte) -1); // the engine must have copied it
        entry.future = future;
        var unused = future.whenComplete((value, cause) -> world.after(0, () -> answer(entry, value, cause)));
        world.after(world.overdueNs(entry.timeoutNs), () -> overdue(entry));
    }

    private CompletableFuture<?> send(
            SimHost host, NodeHost node, Operation operation, byte[] payload, Duration timeout) {
        if (operation.isRead()) {
            return world.shape().is(Setting.LEASE_MS) && numbers.chance(90)
                    ? node.reads().withLease(operation.group(), operation.question(), timeout)
                    : node.read(operation.group(), operation.question(), timeout);
        }
        SessionCommand repeated = operation.repeated();
        if (repeated != null) {
            return node.propose(repeated, timeout);
        }
        // The recovery phase expects proposals to fail fast, whereas a session retries until the deadline.
        return world.shape().is(Setting.SESSIONS) && !stopped
                ? sessions.propose(host, node, operation, payload, timeout)
                : node.propose(operation.group(), payload, timeout, Routing.FORWARD);
    }

    private void stale(Pending entry, NodeHost node) {
        try {
            Object value = node.staleRead(entry.operation.group(), entry.operation.question());
            world.after(0, () -> answer(entry, value, null));
        } catch (FlotillaException e) {
            world.after(0, () -> answer(entry, null, e));
        }
    }

    private void answer(Pending entry, @Nullable Object value, @Nullable Throwable cause) {
        if (entry.ended) {
            return; // already failed when its host was lost
        }
        Operation operation = entry.operation;
        if (cause == null && value instanceof ProposalResult result) {
            operation.succeed(
                    result.index(), result.term(), WatchedMachine.hashOf(result.value(), result.data()), result);
        } else if (cause == null) {
            operation.succeed(operation.question().seenIndex(), 0, 0, value);
        } else if (cause instanceof FlotillaException failure) {
            operation.fail(failure.outcome());
        } else {
            throw world.violated(Invariant.CALLS_END, operation + " failed as nothing may: " + cause);
        }
        end(entry);
    }

    private void end(Pending entry) {
        entry.ended = true;
        pending.remove(entry);
        Operation operation = entry.operation;
        if (operation.succeeded()) {
            succeeded++;
        }
        world.count(World.ANSWER, entry.host.number());
        world.note(operation.succeeded() ? operation.index() : operation.refused() ? -1 : -2);
        world.checkers().onAnswer(world.facts().group(operation.group()), operation);
        if (!operation.isRepeat()) {
            workload.ended(world, operation);
        }
        entry.whenEnded.run();
    }

    private void overdue(Pending entry) {
        if (entry.ended) {
            return;
        }
        long sinceNs = Math.max(entry.sinceNs, entry.host.freeSinceNs());
        if (sinceNs + world.overdueNs(entry.timeoutNs) > world.nowNs()) {
            world.after(DISTURBED_NS, () -> overdue(entry));
            return;
        }
        throw world.violated(
                Invariant.CALLS_END, entry.operation + " of " + entry.host + " has no answer long after its deadline");
    }

    /** Fails the pending operations of ended processes. A gracefully closed host must have completed all of its own. */
    public void onHostLost() {
        for (Pending entry : new ArrayList<>(pending)) {
            boolean sameLife = entry.host.life() == entry.life;
            if (sameLife && entry.host.wasClosed()) {
                world.expect(
                        entry.isAnswered(),
                        Invariant.CALLS_END,
                        entry.operation + " has no answer although " + entry.host + " was closed");
            } else if (!sameLife || !(entry.host.isUp() || entry.host.isClosing())) {
                entry.operation.fail(false);
                end(entry);
            }
        }
    }
}
