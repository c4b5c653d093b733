package io.flotilla.sim.fleet.episode;

import io.flotilla.ClientAccess;
import io.flotilla.FlotillaException;
import io.flotilla.GroupCaller;
import io.flotilla.Outcome;
import io.flotilla.ProposalResult;
import io.flotilla.engine.runtime.InternalLimits;
import io.flotilla.fleet.HostCounter;
import io.flotilla.request.Futures;
import io.flotilla.sim.ClientProcess;
import io.flotilla.sim.check.Invariant;
import io.flotilla.statemachine.StateMachineKind;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Hosts and clients make default proposals without waiting, while their leader fails or evicts their sessions. Each
 * command is applied at most once, and each caller's successes are in order. No call may fail, unless single messages
 * are lost. Some calls are cancelled: one that has not left by then is never applied.
 */
final class OrderedWrites {
    private enum Fault {
        LEADER_CRASHES,
        LEADER_RESTARTS,
        LEADER_FREEZES,
        LEADER_IS_CUT_OFF,
        TRANSFERS,
        CONNECTIONS_BREAK,
        FRAMES_ARE_LOST,
        SESSIONS_ARE_EVICTED,
        ANSWERS_ARE_LOST_BEFORE_AN_EVICTION
    }

    static final List<String> MEMBERS = List.of("h1", "h2", "h3");
    static final long GROUP = 1;
    private static final int ROUNDS = 3;
    private static final long OUTAGE_MS = 4_000;
    private static final int MAX_SESSIONS = 32;

    private final Episode episode;
    private final ClientProcess process;
    /** A client that reaches only h2. */
    private final ClientProcess relayed;
    /** By caller: the calls of this round, in their order. */
    private final Map<String, List<CompletableFuture<ProposalResult>>> writes = new TreeMap<>();

    private long count;
    /** The calls of this round that were cancelled after they may have left. */
    private int abandoned;

    OrderedWrites(Episode episode) {
        this.episode = episode;
        episode.machines = host -> new HostCounter(StateMachineKind.IN_MEMORY, 0).factory();
        episode.settings = config -> config.clients(ClientAccess.writers(ClientAccess.ANY_CLIENT));
        List.of("h1", "h2", "h3", "h4").forEach(episode::open);
        episode.create(GROUP, GROUP + 1, MEMBERS.toArray(String[]::new));
        this.process = episode.stage.startClient("h5", List.of("h1:1", "h2:1", "h3:1"), config -> {});
        this.relayed = episode.stage.startClient("h5", List.of("h2:1"), config -> {});
        List.of("h1", "h3", "h4").forEach(host -> relayed.network().setCut(host, true));
    }

    static void run(long seed) {
        try (Episode episode = Episode.withLossyLinks(seed, Invariant.CALL_ORDER, withFewSessions())) {
            OrderedWrites group = new OrderedWrites(episode);
            for (int round = 0; round < ROUNDS; round++) {
                group.writeUnder(group.draw(EnumSet.allOf(Fault.class)), episode.numbers.pick(10, 500));
            }
        }
    }

    private static InternalLimits withFewSessions() {
        InternalLimits all = InternalLimits.PRODUCTION;
        return new InternalLimits(
                all.maxMessageBytes(),
                MAX_SESSIONS,
                all.pacedRounds(),
                all.groupsInProgress(),
                all.manyAwake(),
                all.logBlocks(),
                all.maxLogBytes(),
                all.laggingLogBytes(),
                all.maxResultBytes(),
                all.maxPartBytes(),
                all.deferral());
    }

    /** Writes one command, which must succeed and be the only one that is applied. */
    void write(Supplier<CompletableFuture<ProposalResult>> call) {
        long value = episode.await(call.get()).value();
        episode.require(value == ++count, () -> "command " + count + " was applied as number " + value);
    }

    GroupCaller client() {
        return process.client();
    }

    /**
     * Draws a fault that evicts no session.
     *
     * @param leadMs how long the callers write before the fault begins
     */
    void writeUnderAFault(long leadMs) {
        writeUnder(draw(EnumSet.range(Fault.LEADER_CRASHES, Fault.FRAMES_ARE_LOST)), leadMs);
    }

    private Fault draw(EnumSet<Fault> faults) {
        return List.copyOf(faults).get((int) episode.numbers.below(faults.size()));
    }

    private void writeUnder(Fault fault, long leadMs) {
        episode.await(episode.host(2).transferLeadership(GROUP, 1, Episode.TIMEOUT));
        episode.stage.setDelays(episode.numbers.pick(0, 0, 5, 40));
        Map<String, GroupCaller> callers = new TreeMap<>(Map.of(
                "h2", episode.host(2), "h4", episode.host(4), "client", process.client(), "relayed", relayed.client()));
        if (fault != Fault.LEADER_CRASHES && fault != Fault.LEADER_RESTARTS) {
            callers.put("h1", episode.host(1));
        }
        writeFor(callers, leadMs);
        inject(fault);
        writeFor(callers, OUTAGE_MS);
        episode.stage.heal();
        if (fault == Fault.LEADER_CRASHES) {
            episode.open("h1");
        }
        writeFor(callers, 500);
        check(fault);
        episode.stage.runFor(10_000);
    }

    private void inject(Fault fault) {
        switch (fault) {
            case LEADER_CRASHES -> episode.stage.crash("h1");
            case LEADER_RESTARTS -> {
                episode.stage.crash("h1");
                episode.open("h1");
            }
            case LEADER_FREEZES -> episode.stage.world().host(1).pause(episode.numbers.pick(900, 3_000) * 1_000_000);
            case LEADER_IS_CUT_OFF -> episode.stage.partition(List.of("h1"), List.of("h2", "h3", "h4"));
            case TRANSFERS -> {
                for (long ms = 0; ms < OUTAGE_MS; ms += 700) {
                    long target = 1 + episode.numbers.below(3);
                    episode.after(ms, () -> {
                        var unused = episode.host(3).transferLeadership(GROUP, target, Episode.TIMEOUT);
                    });
                }
            }
            case CONNECTIONS_BREAK -> process.network().reset();
            case FRAMES_ARE_LOST -> {
                for (String host : List.of("h2", "h4")) {
                    episode.stage.setLoss(host, "h1", 20);
                    episode.stage.setLoss("h1", host, 20);
                }
            }
            case SESSIONS_ARE_EVICTED -> evictSessions();
            case ANSWERS_ARE_LOST_BEFORE_AN_EVICTION -> {
                episode.stage.setLoss("h1", "h4", 100);
                episode.after(300, this::evictSessions);
            }
        }
    }

    private void evictSessions() {
        for (int i = 0; i < 2 * MAX_SESSIONS; i++) {
            var unused = episode.host(1).openSession(GROUP, Episode.TIMEOUT);
        }
    }

    private void writeFor(Map<String, GroupCaller> callers, long ms) {
        long untilMs = episode.stage.nowMs() + ms;
        while (episode.stage.nowMs() < untilMs) {
            callers.forEach((name, caller) -> writes.computeIfAbsent(name, any -> new ArrayList<>())
                    .add(caller.propose(GROUP, new byte[1], Episode.TIMEOUT)));
            if (episode.numbers.chance(10)) {
                callers.values().forEach(this::writeAndCancel);
            }
            episode.stage.runFor(episode.numbers.pick(0, 1, 10, 40));
        }
    }

    /** Late cancellations are rare, because each widens the range in which a wrong count could hide. */
    private void writeAndCancel(GroupCaller caller) {
        CompletableFuture<ProposalResult> call = caller.propose(GROUP, new byte[1], Episode.TIMEOUT);
        if (episode.numbers.chance(95)) {
            call.cancel(false);
        } else {
            abandoned++;
            episode.after(episode.numbers.pick(1, 50, 400), () -> call.cancel(false));
        }
    }

    /** Each command returns the number of commands so far. */
    private void check(Fault fault) {
        boolean losesMessages = fault == Fault.FRAMES_ARE_LOST || fault == Fault.ANSWERS_ARE_LOST_BEFORE_AN_EVICTION;
        long least = count;
        long most = count + abandoned;
        for (var calls : writes.entrySet()) {
            long last = count;
            for (CompletableFuture<ProposalResult> write : calls.getValue()) {
                String what = "under the fault " + fault + ", a command of " + calls.getKey();
                Throwable cause = episode.await(write.<Throwable>handle((result, failure) -> failure));
                FlotillaException failure = cause == null ? null : Futures.toFlotillaException(cause);
                episode.require(failure == null || losesMessages, () -> what + " fails: " + failure);
                if (failure == null) {
                    episode.require(write.join().value() > last, () -> what + " has passed an earlier one");
                    last = write.join().value();
                }
                Outcome outcome = failure == null ? Outcome.APPLIED : failure.outcome();
                least += outcome == Outcome.APPLIED ? 1 : 0;
                most += outcome == Outcome.NOT_APPLIED ? 0 : 1;
            }
        }
        writes.clear();
        abandoned = 0;
        count = (Long) Objects.requireNonNull(episode.await(episode.host(2).read(GROUP, "count", Episode.TIMEOUT)));
        String range = least + ".." + most;
        episode.require(least <= count && count <= most, () -> count + " commands were applied, not " + range);
    }
}
