package io.flotilla.raft;

import io.flotilla.schedules.Guarantee;
import io.flotilla.schedules.Schedule;
import io.flotilla.schedules.ScheduleReport;
import io.flotilla.schedules.ScheduleRun;
import io.flotilla.schedules.Schedules;
import io.flotilla.schedules.Situation;
import net.jqwik.api.AfterFailureMode;
import net.jqwik.api.Arbitrary;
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
 * that fails. Each failure prints the command that repeats it. A build that does not name its tests runs fewer
 * schedules; see {@code protocol.search} in the root POM.
 */
@AddLifecycleHook(ScheduleReport.class)
@PropertyDefaults(tries = 5_000, shrinking = ShrinkingMode.FULL, afterFailure = AfterFailureMode.PREVIOUS_SEED)
class ProtocolProperties {
    /** The rarest situation occurs in about 8% of the schedules, so hardly any seed falls below this share. */
    private static final int MIN_PERCENT = 2;

    @Property
    @Tag("shrinking")
    void electionSafety(@ForAll("againstElectionSafety") Schedule schedule) {
        ScheduleRun run = run(schedule, Guarantee.ELECTION_SAFETY);
        expectOften("three terms have a leader", run.checks().leadersSeen() >= 3);
        expectOften("a leader is elected in joint consensus", run.hasReached(Situation.JOINT_ELECTION));
        expectOften("a transfer starts an election", run.hasReached(Situation.TRANSFER));
    }

    @Property
    @Tag("shrinking")
    void logMatching(@ForAll("againstLogMatching") Schedule schedule) {
        ScheduleRun run = run(schedule, Guarantee.LOG_MATCHING);
        expectOften("a follower replaces entries", run.checks().truncations() > 0);
        expectOften("an append is stored without a step", run.hasReached(Situation.DEFERRED_APPEND));
        expectOften("a snapshot is installed", run.hasReached(Situation.INSTALL));
    }

    @Property
    @Tag("shrinking")
    void leaderCompleteness(@ForAll("againstLeaderCompleteness") Schedule schedule) {
        ScheduleRun run = run(schedule, Guarantee.LEADER_COMPLETENESS);
        expectOften("the voters change", run.hasReached(Situation.NEW_VOTERS));
        expectOften("a replica learns of its removal", run.hasReached(Situation.REMOVAL));
    }

    @Property
    @Tag("shrinking")
    void stateMachineSafety(@ForAll("againstStateMachineSafety") Schedule schedule) {
        ScheduleRun run = run(schedule, Guarantee.STATE_MACHINE_SAFETY);
        expectOften("ten entries are committed", run.checks().committedIndex() >= 10);
    }

    @Property
    @Tag("shrinking")
    void linearizableReads(@ForAll("againstLinearizableReads") Schedule schedule) {
        ScheduleRun run = run(schedule, Guarantee.LINEARIZABLE_READS);
        expectOften("a read is served", run.checks().readsServed() > 0);
        expectOften("a lease serves a read", run.hasReached(Situation.LEASE_READ));
    }

    @Provide
    Arbitrary<Schedule> againstElectionSafety() {
        return Schedules.against(Guarantee.ELECTION_SAFETY);
    }

    @Provide
    Arbitrary<Schedule> againstLogMatching() {
        return Schedules.against(Guarantee.LOG_MATCHING);
    }

    @Provide
    Arbitrary<Schedule> againstLeaderCompleteness() {
        return Schedules.against(Guarantee.LEADER_COMPLETENESS);
    }

    @Provide
    Arbitrary<Schedule> againstStateMachineSafety() {
        return Schedules.against(Guarantee.STATE_MACHINE_SAFETY);
    }

    @Provide
    Arbitrary<Schedule> againstLinearizableReads() {
        return Schedules.against(Guarantee.LINEARIZABLE_READS);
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
}
