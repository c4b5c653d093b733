package io.flotilla.sim.work;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.Routing;
import io.flotilla.client.Session;
import io.flotilla.client.SessionCommand;
import io.flotilla.sim.SeededNumbers;
import io.flotilla.sim.SimHost;
import io.flotilla.sim.World;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Sends proposals through sessions, one for each process and group, and repeats some of them through any host. */
final class SessionClients {
    private static final long LATEST_REPEAT_NS = 20_000_000_000L;

    private record Key(int host, long life, long group) {}

    private final World world;
    private final SeededNumbers numbers;
    private final Consumer<Operation> repeater;
    private final Map<Key, CompletableFuture<Session>> sessions = new HashMap<>();

    /** {@code repeater} takes each repeat when it is due. */
    SessionClients(World world, SeededNumbers numbers, Consumer<Operation> repeater) {
        this.world = world;
        this.numbers = numbers;
        this.repeater = repeater;
    }

    /** Proposes through the host's session. A few proposals, and all while the session opens, use none. */
    CompletableFuture<?> propose(SimHost host, NodeHost node, Operation operation, byte[] payload, Duration timeout) {
        Key key = new Key(host.index(), host.life(), operation.group());
        CompletableFuture<Session> opened = sessions.get(key);
        if (opened == null || opened.isCompletedExceptionally()) {
            opened = node.openSession(key.group, timeout);
            sessions.put(key, opened);
            host.mustEnd(opened, world.overdueNs(timeout.toNanos()), "opening a session of group " + key.group);
        }
        if (!opened.isDone() || opened.isCompletedExceptionally() || numbers.chance(10)) {
            return node.propose(key.group, payload, timeout, Routing.FORWARD);
        }
        Session session = opened.join();
        var answer = numbers.chance(40)
                ? session.propose(payload, timeout)
                : proposeAndRepeat(session, operation, payload, timeout);
        if (numbers.chance(1)) {
            sessions.remove(key);
            host.mustEnd(session.close(timeout), world.overdueNs(timeout.toNanos()), "closing a session");
        }
        return answer;
    }

    /** Repeats may overtake the first attempt, or follow it after restarts and snapshots. */
    private CompletableFuture<?> proposeAndRepeat(
            Session session, Operation operation, byte[] payload, Duration timeout) {
        SessionCommand command;
        try {
            command = session.prepare(payload);
        } catch (FlotillaException.Busy e) {
            return CompletableFuture.failedFuture(e);
        }
        for (long left = numbers.below(3); left > 0; left--) {
            Operation repeat = operation.repeat(SessionCommand.fromBytes(command.toBytes()));
            world.after(numbers.skewed(100_000, LATEST_REPEAT_NS), () -> repeater.accept(repeat));
        }
        return session.propose(command, timeout);
    }
}
