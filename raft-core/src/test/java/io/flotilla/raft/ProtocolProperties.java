package io.flotilla.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.chaos.ChaosRun;
import io.flotilla.chaos.Guarantee;
import io.flotilla.chaos.Schedule;
import io.flotilla.chaos.ScheduleReport;
import io.flotilla.chaos.ScheduleRun;
import io.flotilla.chaos.Schedules;
import io.flotilla.chaos.Situation;
import io.flotilla.sim.run.Replay;
import net.jqwik.api.AfterFailureMode;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.PropertyDefaults;
import net.jqwik.api.Provide;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.Tag;
import net.jqwik.api.lifecycle.AddLifecycleHook;
import net.jqwik.api.statistics.Statistics;

/**
 * Runs the protocol under faults. For each of Raft's guarantees, jqwik generates schedules of actions, and shrinks one
 * that fails. A further property runs long seeded histories with all checks and a recovery phase. Each failure prints
 * the command that repeats it.
 */
@AddLifecycleHook(ScheduleReport.class)
@PropertyDefaults(tries = 500, shrinking = ShrinkingMode.FULL, afterFailure = AfterFailureMode.PREVIOUS_SEED)
class ProtocolProperties {
    private static final int STEPS = 5_000;
    /** The rarest situation occurs in about 9% of the schedules, so hardly any seed falls below this share. */
    private static final int MIN_PERCENT = 2;

    @Property
    @Tag("shrinking")
    void electionSafety(@ForAll("schedules") Schedule schedule) {
        ScheduleRun run = run(schedule, Guarantee.ELECTION_SAFETY);
        expectOften("three terms have a leader", run.checks().leadersSeen() >= 3);
        expectOften("a leader is elected in joint consensus", run.hasReached(Situation.JOINT_ELECTION));
        expectOften("a transfer starts an election", run.hasReached(Situation.TRANSFER));
    }

    @Property
    @Tag("shrinking")
    void logMatching(@ForAll("schedules") Schedule schedule) {
        ScheduleRun run = run(schedule, Guarantee.LOG_MATCHING);
        expectOften("a follower replaces entries", run.checks().truncations() > 0);
        expectOften("an append is stored without a step", run.hasReached(Situation.DEFERRED_APPEND));
        expectOften("a snapshot is installed", run.hasReached(Situation.INSTALL));
    }

    @Property
    @Tag("shrinking")
    void leaderCompleteness(@ForAll("schedules") Schedule schedule) {
        ScheduleRun run = run(schedule, Guarantee.LEADER_COMPLETENESS);
        expectOften("the voters change", run.hasReached(Situation.NEW_VOTERS));
        expectOften("a replica learns of its removal", run.hasReached(Situation.REMOVAL));
    }

    @Property
    @Tag("shrinking")
    void stateMachineSafety(@ForAll("schedules") Schedule schedule) {
        ScheduleRun run = run(schedule, Guarantee.STATE_MACHINE_SAFETY);
        expectOften("ten entries are committed", run.checks().committedIndex() >= 10);
    }

    @Property
    @Tag("shrinking")
    void linearizableReads(@ForAll("schedulesWithReads") Schedule schedule) {
        ScheduleRun run = run(schedule, Guarantee.LINEARIZABLE_READS);
        expectOften("a read is served", run.checks().readsServed() > 0);
        expectOften("a lease serves a read", run.hasReached(Situation.LEASE_READ));
    }

    @Provide
    Arbitrary<Schedule> schedules() {
        return Schedules.any();
    }

    @Provide
    Arbitrary<Schedule> schedulesWithReads() {
        return Schedules.withReads();
    }

    private static ScheduleRun run(Schedule schedule, Guarantee guarantee) {
        ScheduleRun run = new ScheduleRun(schedule, guarantee);
        try {
            schedule.actions().forEach(run::perform);
        } catch (RuntimeException | AssertionError e) {
            throw new ScheduleReport.Violation(schedule, guarantee, e);
        }
        return run;
    }

    /** Fails the property if the generated schedules rarely reach a situation that tests its guarantee. */
    private static void expectOften(String situation, boolean reached) {
        if (System.getProperty(Schedules.REPLAY_PROPERTY) == null
                && System.getProperty(Schedules.TRIES_PROPERTY) == null) {
            Statistics.label(situation)
                    .collect(reached)
                    .coverage(share -> share.check(true).percentage(percent -> percent >= MIN_PERCENT));
        }
    }

    @Property(tries = 1_000, shrinking = ShrinkingMode.OFF)
    void invariantsHoldUnderAllFaultsAndTheGroupRecovers(@ForAll long drawn) {
        long seed = Long.getLong("protocol.seed", drawn);
        ChaosRun run = new ChaosRun(seed);
        try {
            run.storm(STEPS);
            run.peace();
        } catch (RuntimeException | AssertionError e) {
            String command = Replay.command("raft-core", "ProtocolProperties") + " -Dprotocol.seed=" + seed;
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
