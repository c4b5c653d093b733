package io.flotilla.fleet.machines;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.ProposalResult;
import io.flotilla.fleet.Fleet;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.testkit.CounterMachine;
import io.flotilla.testkit.NoSnapshots;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Machines whose updates take half a minute, in which everything else goes on. */
class BusyMachineTest {
    private static final int BUSY_SECONDS = 30;

    /** Counts commands; an update of a command that begins with 'b' lasts as long as {@code busy} runs. */
    private static final class Busy implements NoSnapshots.InMemory {
        private final Runnable busy;
        private long count;

        Busy(Runnable busy) {
            this.busy = busy;
        }

        @Override
        public Result update(Command command) {
            if (command.buffer().getByte(command.offset()) == 'b') {
                busy.run();
            }
            return Result.of(++count);
        }

        @Override
        public Object lookup(Object query) {
            return count;
        }
    }

    /**
     * Starts all, with machines on host 1 that are busy for as long as {@code busy} runs, and makes host 1 the leader
     * of all groups.
     */
    private static Fleet led(long seed, int groups, Consumer<Fleet> busy) {
        Fleet sim = Fleet.unstarted(seed, groups, false);
        sim.startHost(1, StateMachineFactory.inMemory((group, replica) -> new Busy(() -> busy.accept(sim))));
        sim.startHost(2, CounterMachine.factory());
        sim.startHost(3, CounterMachine.factory());
        sim.awaitReady();
        for (long group = 1; group <= groups; group++) {
            if (sim.leaderOf(group, 1) != 1) {
                sim.await(sim.host(1).transferLeadership(group, 1, Fleet.MEDIUM));
            }
        }
        return sim;
    }

    /** The leader and the term as each host sees them, and the number of elections. */
    private static Map<String, Object> leaders(Fleet sim, int groups) {
        Map<String, Object> all = new TreeMap<>();
        sim.stage.hosts().forEach((name, host) -> {
            for (long group = 1; group <= groups; group++) {
                all.put(name + " of " + group, host.leader(group));
            }
            all.put(name + " campaigns", campaigns(host));
        });
        return all;
    }

    private static long campaigns(NodeHost host) {
        return host.info().counters().getOrDefault("campaigns", 0L);
    }

    @Test
    void busyLeaderHandsOverAndItsHostKeepsItsOtherGroups() {
        int groups = 4;
        List<CompletableFuture<ProposalResult>> served = new ArrayList<>();
        List<CompletableFuture<ProposalResult>> committed = new ArrayList<>();
        List<Object> counts = new ArrayList<>();
        Fleet sim = led(81, groups, now -> {
            for (int second = 0; second < BUSY_SECONDS; second++) {
                committed.add(now.propose(2, 1, "committed meanwhile"));
                for (long group = 2; group <= groups; group++) {
                    served.add(now.propose(1, group, "another group"));
                }
                now.stage.runFor(1_000);
                counts.add(now.localCount(2, 1));
            }
        });
        sim.stage.runFor(1_000);
        Map<String, Object> before = leaders(sim, groups);

        Throwable late = sim.failure(sim.propose(1, 1, "busy"));

        assertThat(late).isInstanceOf(FlotillaException.DeadlineExceeded.class);
        assertThat(sim.host(1).leader(1).hostId()).isIn("h2", "h3");
        before.keySet().removeIf(key -> key.endsWith(" of 1") || key.endsWith(" campaigns"));
        assertThat(leaders(sim, groups)).containsAllEntriesOf(before);
        assertThat(served)
                .hasSize(BUSY_SECONDS * (groups - 1))
                .allMatch(one -> one.isDone() && !one.isCompletedExceptionally());
        assertThat(committed).hasSize(BUSY_SECONDS);
        assertThat(counts).as("applied by a follower, a second each").last().isEqualTo(BUSY_SECONDS + 1L);
        assertThat(sim.await(sim.propose(1, 1, "after")).value()).isEqualTo(BUSY_SECONDS + 2);
        sim.stage.runFor(2_000);
        assertThat(sim.host(1).info(1).status()).isEqualTo("ok");
    }

    /** More machines than there are threads for user code, and threads that may take their places. */
    @Test
    @Tag("long")
    @Tag("virtual")
    void hostWhoseStateMachinesAreAllBusyHandsOverEachGroupOnce() {
        int groups = 12;
        Fleet sim = led(82, groups, now -> now.stage.runFor(BUSY_SECONDS * 1_000));
        sim.stage.runFor(1_000);
        long[] terms = LongStream.rangeClosed(1, groups)
                .map(group -> sim.host(2).leader(group).term())
                .toArray();
        List<CompletableFuture<ProposalResult>> all = new ArrayList<>();
        for (long group = 1; group <= groups; group++) {
            all.add(sim.propose(1, group, "busy"));
        }

        all.forEach(one -> assertThat(sim.stage.runUntil(one::isDone, 10_000)).isTrue());

        for (int group = 1; group <= groups; group++) {
            assertThat(sim.host(2).leader(group).hostId()).isIn("h2", "h3");
            assertThat(sim.host(2).leader(group).term()).isEqualTo(terms[group - 1] + 1);
            assertThat(sim.await(sim.propose(2, group, "after")).value()).isEqualTo(2);
        }
    }
}
