package io.flotilla.sim.fleet.episode;

import io.flotilla.ClientAccess;
import io.flotilla.ProblemKind;
import io.flotilla.Routing;
import io.flotilla.fleet.HostCounter;
import io.flotilla.sim.ClientProcess;
import io.flotilla.sim.check.Invariant;
import io.flotilla.statemachine.StateMachineKind;
import io.flotilla.statemachine.StopSignal;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * A group's lookups are slow, some beyond the limit for a stuck replica. A query must run once, and once more only
 * after a fault of its leader, which it must leave in time. A burst of reads must neither stop the writes nor make a
 * replica stuck. A lookup that polls its stop signal must end at its query's deadline, and not before.
 */
final class SlowLookups {
    private enum Fault {
        NONE,
        /** A host fails on which the query does not depend. */
        FOLLOWER_FREEZES,
        LEADER_FREEZES,
        LEADER_CRASHES,
        LEADER_IS_CUT_OFF,
        TRANSFER,
        CONNECTIONS_BREAK
    }

    private static final List<String> MEMBERS = List.of("h1", "h2", "h3");
    private static final long GROUP = 1;
    private static final byte[] QUERY = ByteBuffer.allocate(4).putInt(8).array();
    private static final int ROUNDS = 4;
    /** The time for an election, also with a split vote, and for finding its winner. */
    private static final long FAILOVER_MS = 5_000;

    private static final long POLL_MS = 100;

    private final Episode episode;
    private final ClientProcess process;
    private final StateMachineKind kind;
    private long lookupMs;
    private int lookups;
    private boolean pollsSignal;
    private final List<Long> stoppedAtMs = new ArrayList<>();

    private SlowLookups(Episode episode) {
        this.episode = episode;
        this.kind = episode.numbers.chance(50) ? StateMachineKind.IN_MEMORY : StateMachineKind.CONCURRENT;
        episode.machines = host -> {
            HostCounter counter = new HostCounter(kind, 0);
            counter.beforeLookup = () -> {
                lookups++;
                if (pollsSignal) {
                    workUntilStopped(host);
                } else {
                    episode.stage.block(host, lookupMs);
                }
            };
            return counter.factory();
        };
        episode.settings = config -> config.clients(ClientAccess.writers(ClientAccess.ANY_CLIENT));
        List.of("h1", "h2", "h3", "h4").forEach(episode::open);
        episode.create(GROUP, GROUP + 1, MEMBERS.toArray(String[]::new));
        this.process = episode.stage.startClient("h5", List.of("h1:1", "h2:1", "h3:1"), config -> {});
    }

    static void run(long seed) {
        try (Episode episode = new Episode(seed, Invariant.SLOW_READS, false)) {
            SlowLookups group = new SlowLookups(episode);
            for (int round = 0; round < ROUNDS; round++) {
                group.readUnder(Fault.values()[(int) episode.numbers.below(Fault.values().length)]);
            }
            group.writeDuringBurst();
            group.abandonUnder(Fault.NONE);
            group.abandonUnder(episode.numbers.chance(50) ? Fault.TRANSFER : Fault.LEADER_IS_CUT_OFF);
        }
    }

    private void readUnder(Fault fault) {
        boolean byClient = episode.numbers.chance(50);
        lookupMs = 0;
        episode.await(episode.host(1).transferLeadership(GROUP, 1, Episode.TIMEOUT));
        episode.stage.runFor(1_000);
        episode.await(query(byClient));
        lookupMs = episode.numbers.pick(2_500, 5_000, 8_000, 25_000);
        lookups = 0;

        CompletableFuture<?> read = query(byClient);
        episode.stage.runFor(episode.numbers.pick(0, 100, 2_200));
        // An in-memory replica runs one lookup at a time, so a repetition on the same leader waits for the first run.
        boolean queues = fault == Fault.CONNECTIONS_BREAK && kind == StateMachineKind.IN_MEMORY;
        long outageMs = lookupMs + Math.max(FAILOVER_MS, queues ? lookupMs + 1_000 : 0);
        inject(fault, outageMs);
        if (fault == Fault.NONE) { // behind an in-memory lookup, a write makes the leader hand over
            var unused = episode.host(4).propose(GROUP, new byte[1], Episode.TIMEOUT);
        }
        episode.stage.runFor(outageMs);
        String what = "under the fault " + fault + ", a query of " + lookupMs + " ms";
        episode.require(read.isDone(), () -> what + " has no answer after " + outageMs + " ms");
        episode.await(read);
        int allowed =
                List.of(Fault.NONE, Fault.FOLLOWER_FREEZES, Fault.TRANSFER).contains(fault) ? 1 : 2;
        episode.require(lookups <= allowed, () -> what + " has run " + lookups + " times");
        lookupMs = 0;
        episode.stage.heal();
        if (fault == Fault.LEADER_CRASHES) {
            episode.open("h1");
        }
        episode.stage.runFor(outageMs); // an abandoned lookup still runs
    }

    private void workUntilStopped(String host) {
        StopSignal stop = StopSignal.ofLookup();
        for (long ms = 0; ms < lookupMs; ms += POLL_MS) {
            if (stop.isStopped()) {
                stoppedAtMs.add(episode.stage.nowMs());
                return;
            }
            episode.stage.block(host, POLL_MS);
        }
    }

    private void abandonUnder(Fault fault) {
        episode.await(episode.host(1).transferLeadership(GROUP, 1, Episode.TIMEOUT));
        episode.stage.runFor(1_000);
        pollsSignal = true;
        lookupMs = 25_000;
        lookups = 0;
        stoppedAtMs.clear();
        long timeoutMs = episode.numbers.pick(2_000, 6_000);
        long deadlineMs = episode.stage.nowMs() + timeoutMs;
        CompletableFuture<?> read = (episode.numbers.chance(50) ? process.client() : episode.host(4))
                .query(GROUP, QUERY, Duration.ofMillis(timeoutMs));
        episode.stage.runFor(1_000);
        inject(fault, 0);
        episode.stage.runFor(timeoutMs + 1_000);

        String what = "under the fault " + fault + ", " + lookups + " lookups with the deadline " + deadlineMs;
        episode.require(read.isCompletedExceptionally(), () -> what + " have not failed their query");
        episode.require(
                lookups > 0
                        && stoppedAtMs.size() == lookups
                        && stoppedAtMs.stream().allMatch(ms -> Math.abs(ms - deadlineMs) <= 5 * POLL_MS),
                () -> what + " have stopped at " + stoppedAtMs);
        pollsSignal = false;
        lookupMs = 0;
        episode.stage.heal();
    }

    private CompletableFuture<?> query(boolean byClient) {
        return (byClient ? process.client() : episode.host(4)).query(GROUP, QUERY, Duration.ofMinutes(2));
    }

    private void inject(Fault fault, long outageMs) {
        switch (fault) {
            case NONE -> {}
            case FOLLOWER_FREEZES -> episode.stage.world().host(2).pause(outageMs * 1_000_000);
            case LEADER_FREEZES -> episode.stage.world().host(1).pause(outageMs * 1_000_000);
            case LEADER_CRASHES -> episode.stage.crash("h1");
            case LEADER_IS_CUT_OFF -> episode.stage.partition(List.of("h1"), List.of("h2", "h3"));
            case TRANSFER -> episode.await(episode.host(1).transferLeadership(GROUP, 2, Episode.TIMEOUT));
            case CONNECTIONS_BREAK -> process.network().reset();
        }
    }

    /** The burst lasts longer than the time after which a call counts as stuck. */
    private void writeDuringBurst() {
        lookupMs = episode.numbers.pick(20, 50);
        List<CompletableFuture<?>> reads = new ArrayList<>();
        for (long ms = 0; ms < 14_000; ms += lookupMs) {
            reads.add(episode.host(1).read(GROUP, "count", Episode.TIMEOUT));
        }
        while (!reads.stream().allMatch(CompletableFuture::isDone)) {
            episode.await(episode.host(1).propose(GROUP, new byte[1], Duration.ofSeconds(1), Routing.FORWARD));
            var health = episode.host(1).health();
            episode.require(!health.has(ProblemKind.STUCK), () -> "a replica that serves reads is stuck: " + health);
            episode.stage.runFor(500);
        }
        reads.forEach(episode::await);
    }
}
