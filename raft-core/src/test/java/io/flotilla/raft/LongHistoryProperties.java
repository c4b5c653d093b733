package io.flotilla.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.schedules.ChaosRun;
import io.flotilla.sim.run.Replay;
import net.jqwik.api.AfterFailureMode;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.Tag;
import net.jqwik.api.statistics.Statistics;
import org.jspecify.annotations.NullMarked;

/** Runs long seeded histories of the protocol with all faults, all checks and a recovery phase. They do not shrink. */
@NullMarked
class LongHistoryProperties {
    private static final int STEPS = 5_000;

    @Property(tries = 1_000, shrinking = ShrinkingMode.OFF, afterFailure = AfterFailureMode.PREVIOUS_SEED)
    @Tag("long")
    @Tag("virtual")
    void invariantsHoldUnderAllFaultsAndTheGroupRecovers(@ForAll long drawn) {
        long seed = Long.getLong("protocol.seed", drawn);
        ChaosRun run = new ChaosRun(seed);
        try {
            run.storm(STEPS);
            run.peace();
        } catch (RuntimeException | AssertionError e) {
            String command = Replay.command("raft-core", "LongHistoryProperties") + " -Dprotocol.seed=" + seed;
            throw new AssertionError(e + "\n  again: " + command, e);
        }
        assertThat(run.checks().committedIndex()).isPositive();
        Statistics.label("terms with a leader").collect(bucket(run.checks().leadersSeen()));
        Statistics.label("entries committed").collect(bucket(run.checks().committedIndex()));
        Statistics.label("writes that replaced entries")
                .collect(bucket(run.checks().truncations()));
        Statistics.label("reads served").collect(bucket(run.checks().readsServed()));
    }

    /** With this seed, a leader steps down and is elected again while its transfer is still pending. */
    @Example
    void reelectedLeaderSendsTimeoutNowAgain() {
        ChaosRun run = new ChaosRun(7426719);
        run.storm(STEPS);
        assertThat(run.checks().leadersSeen()).isGreaterThan(1);
    }

    /** With this seed, a leader ignores a stale rejection, and then probes at the higher hint of a later one. */
    @Example
    void probeMayFollowTheHintOfALaterRejection() {
        ChaosRun run = new ChaosRun(355);
        run.storm(STEPS);
        run.peace();
        assertThat(run.checks().committedIndex()).isPositive();
    }

    private static String bucket(long count) {
        return count == 0 ? "none" : count < 10 ? "1 to 9" : count < 100 ? "10 to 99" : "100 and more";
    }
}
