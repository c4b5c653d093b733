package io.flotilla.sim.fleet.episode;

import io.flotilla.ClientAccess;
import io.flotilla.FlotillaException;
import io.flotilla.GroupCaller;
import io.flotilla.Outcome;
import io.flotilla.ProposalResult;
import io.flotilla.engine.runtime.InternalLimits;
import io.flotilla.model.Compression;
import io.flotilla.model.GroupFeatures;
import io.flotilla.request.Futures;
import io.flotilla.sim.ClientProcess;
import io.flotilla.sim.check.Invariant;
import io.flotilla.statemachine.StateMachineFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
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
 * are lost or its timeout is short. Some calls are cancelled: one that has not left by then is never applied. Bursts of
 * calls form runs, which are lost, repeated, split and partly duplicate.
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
        ANSWERS_ARE_LOST_BEFORE_AN_EVICTION,
        ANSWERS_ARE_LOST_BEFORE_A_SNAPSHOT_LEADS
    }

    static final List<String> MEMBERS = List.of("h1", "h2", "h3");
    static final long GROUP = 1;
    private static final int ROUNDS = 3;
    private static final long OUTAGE_MS = 4_000;
    private static final int MAX_SESSIONS = 32;

    private static final long LATE_MS = 100;
    private static final String UNORDERED = "unordered ";

    /** A call. Its command has its number, which counts from 1. */
    private record Write(int number, int padding, boolean isShort, CompletableFuture<ProposalResult> result) {}

    private final Episode episode;
    private final ClientProcess process;
    /** A client that reaches only h2. */
    private final ClientProcess relayed;
    /** By caller: the calls of this round, in their order. */
    private final Map<String, List<Write>> writes = new TreeMap<>();

    private long count;
    private int lastNumber;
    /** The calls that were cancelled after they may have left. */
    private final BitSet abandoned = new BitSet();

    OrderedWrites(Episode episode) {
        this.episode = episode;
        episode.machines = host -> StateMachineFactory.inMemory((group, replica) -> new Tally());
        // Such a leader takes no runs from other hosts, and packs no block.
        boolean allowsRollback = episode.numbers.chance(15);
        episode.settings = config ->
                config.clients(ClientAccess.writers(ClientAccess.ANY_CLIENT)).allowRollback(allowsRollback);
        List.of("h1", "h2", "h3", "h4").forEach(episode::open);
        episode.create(GROUP, GROUP + 1, MEMBERS.toArray(String[]::new));
        this.process = episode.stage.startClient("h5", List.of("h1:1", "h2:1", "h3:1"), config -> {});
        this.relayed = episode.stage.startClient("h5", List.of("h2:1"), config -> {});
        List.of("h1", "h3", "h4").forEach(host -> relayed.network().setCut(host, true));
    }

    static void run(long seed) {
        run(seed, RunTraffic.Mistake.NONE, new TreeMap<>());
    }

    /** @param reached counts what has happened to runs */
    static void run(long seed, RunTraffic.Mistake mistake, Map<String, Integer> reached) {
        try (Episode episode = Episode.withLossyLinks(seed, Invariant.CALL_ORDER, withFewSessions())) {
            episode.stage.wrapTransports(transport -> new RunTraffic(transport, mistake, reached));
            OrderedWrites group = new OrderedWrites(episode);
            if (episode.numbers.chance(30)) {
                episode.await(episode.host(1).groups().setCompression(GROUP, Compression.LZ4, Episode.TIMEOUT));
            }
            for (int round = 0; round < ROUNDS; round++) {
                group.writeUnder(group.draw(EnumSet.allOf(Fault.class)), episode.numbers.pick(10, 500));
            }
            if (episode.host(2).info(GROUP).membership().features().supports(GroupFeatures.RUNS)) {
                reached.merge("packed blocks", 1, Integer::sum);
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
        writeFor(callers, 500);
        if (fault == Fault.ANSWERS_ARE_LOST_BEFORE_A_SNAPSHOT_LEADS) {
            episode.open("h3");
        }
        writeFor(callers, OUTAGE_MS - 500);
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
            case ANSWERS_ARE_LOST_BEFORE_A_SNAPSHOT_LEADS -> {
                episode.stage.crash("h3");
                episode.stage.setLoss("h1", "h4", 100);
                episode.after(300, () -> {
                    var _ = episode.host(1).snapshot(GROUP, Episode.TIMEOUT);
                });
                episode.after(1_000, () -> {
                    var _ = episode.host(1).transferLeadership(GROUP, 3, Episode.TIMEOUT);
                });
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
            callers.forEach((name, caller) -> {
                boolean isBurst = episode.numbers.chance(8);
                boolean isOrdered = !isBurst || episode.numbers.chance(75);
                int padding = isBurst ? (int) episode.numbers.pick(0, 0, 3, 600) : 0;
                for (long left = isBurst ? episode.numbers.pick(2, 3, 5, 20, 40) : 1; left > 0; left--) {
                    write(name, caller, isOrdered, episode.numbers.chance(80) ? padding : 0);
                }
            });
            episode.stage.runFor(episode.numbers.pick(0, 1, 10, 40));
        }
    }

    private void write(String name, GroupCaller caller, boolean isOrdered, int padding) {
        int number = ++lastNumber;
        byte[] command = Tally.command(number, padding);
        boolean isShort = episode.numbers.chance(2);
        Duration timeout = isShort ? Duration.ofMillis(episode.numbers.pick(1, 30, 400)) : Episode.TIMEOUT;
        CompletableFuture<ProposalResult> call = isOrdered
                ? caller.propose(GROUP, command, timeout)
                : caller.sessions().propose(GROUP, command, timeout);
        if (episode.numbers.chance(2)) {
            cancel(call, number);
            return;
        }
        writes.computeIfAbsent(isOrdered ? name : UNORDERED + name, _ -> new ArrayList<>())
                .add(new Write(number, padding, isShort, call));
        if (isShort && !name.equals("h1")) { // that host may be frozen
            episode.after(
                    timeout.toMillis() + LATE_MS,
                    () -> episode.require(call.isDone(), () -> "a call of " + name + " has outlasted " + timeout));
        }
    }

    private void cancel(CompletableFuture<?> call, int number) {
        if (episode.numbers.chance(80)) {
            call.cancel(false);
        } else {
            abandoned.set(number);
            episode.after(episode.numbers.pick(1, 50, 400), () -> call.cancel(false));
        }
    }

    /** Compares the outcomes with the commands that the group has applied in this round. */
    private void check(Fault fault) {
        writes.values().forEach(calls -> calls.forEach(write -> episode.await(write.result.handle((_, _) -> true))));
        int[] applied =
                (int[]) Objects.requireNonNull(episode.await(episode.host(2).read(GROUP, "all", Episode.TIMEOUT)));
        BitSet unexplained = new BitSet();
        for (int i = (int) count; i < applied.length; i++) {
            int number = applied[i];
            episode.require(!unexplained.get(number), () -> "command " + number + " was applied twice");
            unexplained.set(number);
        }
        writes.forEach((name, calls) -> {
            long last = count;
            for (Write write : calls) {
                String what = "under the fault " + fault + ", command " + write.number + " of " + name;
                if (!write.result.isCompletedExceptionally()) {
                    long value = checkResult(write, applied, what);
                    episode.require(
                            value > last || name.startsWith(UNORDERED), () -> what + " has passed an earlier one");
                    last = value;
                } else {
                    checkFailure(write, fault, unexplained.get(write.number), what);
                }
                unexplained.clear(write.number);
            }
        });
        unexplained.andNot(abandoned);
        episode.require(
                unexplained.isEmpty(), () -> "the cancelled or earlier commands " + unexplained + " were applied");
        writes.clear();
        abandoned.clear();
        count = applied.length;
    }

    private long checkResult(Write write, int[] applied, String what) {
        ProposalResult result = write.result.join();
        episode.require(
                result.value() <= applied.length
                        && applied[(int) result.value() - 1] == write.number
                        && Arrays.equals(
                                result.data(), write.padding == 0 ? null : Tally.command(write.number, write.padding)),
                () -> what + " has the result of another: " + result);
        return result.value();
    }

    private void checkFailure(Write write, Fault fault, boolean isApplied, String what) {
        FlotillaException failure = Futures.toFlotillaException(write.result.exceptionNow());
        boolean losesMessages = fault == Fault.FRAMES_ARE_LOST || fault.name().startsWith("ANSWERS_ARE_LOST");
        episode.require(losesMessages || write.isShort, () -> what + " fails: " + failure);
        episode.require(
                failure.outcome() != (isApplied ? Outcome.NOT_APPLIED : Outcome.APPLIED),
                () -> what + " has the wrong outcome: " + failure);
    }
}
