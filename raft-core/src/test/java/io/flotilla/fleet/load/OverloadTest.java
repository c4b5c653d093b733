package io.flotilla.fleet.load;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ProposalResult;
import io.flotilla.Routing;
import io.flotilla.config.EngineConfig;
import io.flotilla.fleet.Fleet;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.testkit.CounterMachine;
import io.flotilla.testkit.NoSnapshots;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Callers that retry send several times the group's capacity. Their abandoned requests must not keep it busy forever:
 * once the load is within its capacity again, it serves every caller.
 */
@Tag("slow")
class OverloadTest {
    private static final int STEP_MS = 10;
    private static final long MEMORY_BYTES = 8 << 20;

    /**
     * A caller with one command. It waits half a second, retries on another host after a pause, and gives up after four
     * attempts.
     */
    private static final class Caller {
        private static final Duration PATIENCE = Duration.ofMillis(500);
        private static final int PAUSE_STEPS = 10;
        private static final int ATTEMPTS = 4;

        private final Fleet sim;
        private final byte[] command;
        private long host;
        private int attempts;
        private int pause;
        private CompletableFuture<ProposalResult> asked;

        Caller(Fleet sim, byte[] command, long host) {
            this.sim = sim;
            this.command = command;
            this.host = host;
            this.asked = ask();
        }

        private CompletableFuture<ProposalResult> ask() {
            attempts++;
            pause = PAUSE_STEPS;
            return sim.host(host).propose(1, command, PATIENCE, Routing.FORWARD);
        }

        boolean isServed() {
            return asked.isDone() && !asked.isCompletedExceptionally();
        }

        /** Asks again when it is time; true if that was the last time. */
        boolean givesUp() {
            if (!asked.isCompletedExceptionally() || --pause > 0) {
                return false;
            }
            if (attempts < ATTEMPTS) {
                host = host % 3 + 1;
                asked = ask();
                return false;
            }
            return true;
        }
    }

    /** A steady stream of callers, and their outcomes. */
    private static final class Crowd {
        private final Fleet sim;
        private final byte[] command;
        private final List<Caller> callers = new ArrayList<>();
        private final long largeSteps;
        private long steps;
        private int served;
        private int servedAtOnce;
        private int gaveUp;
        private long lastGaveUpStep;

        /** For {@code largeSeconds} 500 come a second, then 20. */
        Crowd(Fleet sim, int commandBytes, int largeSeconds) {
            this.sim = sim;
            this.command = new byte[commandBytes];
            this.largeSteps = largeSeconds * 1_000L / STEP_MS;
        }

        /** Time passes; how they fared is counted anew. */
        void run(int seconds) {
            served = 0;
            servedAtOnce = 0;
            gaveUp = 0;
            long end = steps + seconds * 1_000L / STEP_MS;
            while (steps < end) {
                step();
            }
            sim.stage
                    .hosts()
                    .values()
                    .forEach(host -> assertThat(host.info().underWay().getOrDefault("memory_lent_bytes", 0L))
                            .isLessThanOrEqualTo(MEMORY_BYTES));
        }

        void step() {
            int fresh = steps < largeSteps ? 5 : steps % 5 == 0 ? 1 : 0;
            for (int i = 0; i < fresh; i++) {
                callers.add(new Caller(sim, command, (steps + i) % 3 + 1));
            }
            steps++;
            callers.removeIf(this::leaves);
            sim.stage.runFor(STEP_MS);
        }

        private boolean leaves(Caller caller) {
            if (caller.isServed()) {
                served++;
                servedAtOnce += caller.attempts == 1 ? 1 : 0;
                return true;
            }
            boolean givesUp = caller.givesUp();
            if (givesUp) {
                gaveUp++;
                lastGaveUpStep = steps;
            }
            return givesUp;
        }

        void assertAllAreServedAtOnce() {
            run(10);
            assertThat(servedAtOnce).isEqualTo(served).isGreaterThan(190);
            assertThat(gaveUp).isZero();
            sim.stage.runFor(4_000);
            sim.stage
                    .hosts()
                    .values()
                    .forEach(host -> assertThat(host.info().underWay()).isEmpty());
        }
    }

    private static EngineConfig engine(boolean applyWithStep) {
        int window = 1 << 20;
        return EngineConfig.DEFAULT
                .withApplyWithStep(applyWithStep)
                .withMaxInflightBytes(window)
                .withMaxBytesInMemory(MEMORY_BYTES);
    }

    /** 50 ms from host to host: of commands of 100 KB the leader's three blocks at a time are 60 a second. */
    private static void stretch(Fleet sim) {
        sim.stage.setDelays(50);
    }

    @Test
    @Tag("long")
    @Tag("virtual")
    void groupRecoversFromOverloadAndAPartition() {
        Fleet sim = Fleet.unstarted(83, 1, engine(true));
        sim.startAll();
        sim.awaitReady();
        stretch(sim);
        Crowd crowd = new Crowd(sim, 100_000, 16);
        crowd.run(3);
        String leader = "h" + sim.leaderOf(1, 1);
        List<String> others = new ArrayList<>(sim.stage.hosts().keySet());
        others.remove(leader);
        sim.stage.partition(List.of(leader), others);
        crowd.run(10);
        sim.stage.heal();
        stretch(sim);

        crowd.run(3);

        assertThat(crowd.served).as("of 180 that it can do in this time").isGreaterThan(120);
        crowd.run(3);
        crowd.assertAllAreServedAtOnce();
    }

    /**
     * An entry in the log must be applied even if its caller has given up. Only proposals that are not yet appended can
     * be dropped.
     */
    @Test
    void groupRecoversFromAnOverloadedStateMachine() {
        List<Crowd> crowds = new ArrayList<>();
        Fleet sim = Fleet.unstarted(84, 1, engine(false));
        sim.startHost(1, StateMachineFactory.inMemory((group, replica) -> new NoSnapshots.InMemory() {
            @Override
            public Result update(Command command) {
                crowds.forEach(Crowd::step); // that takes its time: 100 commands a second
                return Result.of(command.index());
            }

            @Override
            public Object lookup(Object query) {
                return 0L;
            }
        }));
        sim.startHost(2, CounterMachine.factory());
        sim.startHost(3, CounterMachine.factory());
        sim.awaitReady();
        if (sim.leaderOf(1, 1) != 1) {
            sim.await(sim.host(1).transferLeadership(1, 1, Fleet.MEDIUM));
        }
        // So that h1 does not hand over to a faster replica.
        List.of(2, 3).forEach(host -> sim.await(sim.host(host).drain(Fleet.MEDIUM)));
        Crowd crowd = new Crowd(sim, 1_000, 10);
        crowds.add(crowd);
        crowd.run(20);
        assertThat(crowd.lastGaveUpStep * STEP_MS / 1_000)
                .as("second in which the last one gave up, of an overload of 10 s")
                .isBetween(9L, 20L);
        crowd.assertAllAreServedAtOnce();
    }
}
