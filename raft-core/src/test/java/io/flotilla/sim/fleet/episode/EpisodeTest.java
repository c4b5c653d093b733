package io.flotilla.sim.fleet.episode;

import io.flotilla.sim.Quiet;
import java.nio.file.Path;
import java.util.function.LongConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs each episode of the campaign with its first seeds. {@code -Depisode.seeds=N} runs more. */
@Tag("long")
@Tag("virtual")
class EpisodeTest {
    private static final int SEEDS = Integer.getInteger("episode.seeds", 3);

    @ParameterizedTest
    @EnumSource
    void groupLeavesItsNeighboursTheirResources(Neighbours.Kind kind) {
        forEachSeed(seed -> Neighbours.run(seed, kind));
    }

    /** In this run, the slow calls return together, and the next ones fill the queue ahead of the healthy group. */
    @Test
    void secondBurstOfSlowCallsLeavesANeighbourAThread() {
        Neighbours.run(145, Neighbours.Kind.MANY_SLOW_GROUPS);
    }

    @ParameterizedTest
    @EnumSource
    void historyDoesNotTrapAGroup(Histories.Kind kind, @TempDir Path directory) {
        forEachSeed(seed -> Histories.run(seed, kind, directory));
    }

    @ParameterizedTest
    @EnumSource
    void snapshotFaultStaysContained(SnapshotFaults.Kind kind) {
        // These episodes take a second each.
        forEachSeed((SEEDS + 2) / 3, seed -> SnapshotFaults.run(seed, kind));
    }

    @ParameterizedTest
    @EnumSource
    void incompleteBatchGivesNoWrongAnswer(IncompleteBatches.Kind kind) {
        forEachSeed(seed -> IncompleteBatches.run(seed, kind));
    }

    @ParameterizedTest
    @EnumSource
    void stateDiskFaultStaysContained(StateDiskFaults.Kind kind) {
        forEachSeed(seed -> StateDiskFaults.run(seed, kind));
    }

    @ParameterizedTest
    @EnumSource
    void replicaRestartsOnceItsDiskHasFreeSpace(FullStateDisks.Kind kind) {
        forEachSeed(seed -> FullStateDisks.run(seed, kind));
    }

    @ParameterizedTest
    @EnumSource
    void replicaThatCannotApplyStaysContained(RestoreFaults.Kind kind) {
        forEachSeed(seed -> RestoreFaults.run(seed, kind));
    }

    @Test
    void divergentReplicaReachesNobody() {
        forEachSeed(4 * SEEDS, DivergentReplica::run);
    }

    @Test
    void newGroupStartsAtTheRequiredVersion(@TempDir Path directory) {
        forEachSeed(seed -> NewGroupVersions.run(seed, directory));
    }

    @Test
    void ordinaryWorkRaisesNoAlarm() {
        forEachSeed(4 * SEEDS, OrdinaryWork::run);
    }

    @Test
    void newStoreFoundsNoGroupAloneWhilePeersAreDown() {
        forEachSeed(4 * SEEDS, LoneFounder::run);
    }

    @Test
    void growthKeepsAllCopies() {
        forEachSeed(Growth::run);
    }

    @ParameterizedTest
    @EnumSource
    void subscriberNoticesAReplacedHistory(ReplacedHistory.Kind kind, @TempDir Path directory) {
        forEachSeed(seed -> ReplacedHistory.run(seed, kind, directory));
    }

    @Test
    void rollingRestartCostsNoQuorum() {
        forEachSeed(RollingRestart::run);
    }

    @Test
    void returningHostsDeposeNoLeader() {
        forEachSeed(4 * SEEDS, ReturningHosts::run);
    }

    @Test
    void refusalsDeposeOnlyLeadersThatAreGone() {
        forEachSeed(4 * SEEDS, RefusedConnections::run);
    }

    @Test
    void logStaysWithinItsBudgetWithAHostDown() {
        forEachSeed(4 * SEEDS, AbsentHost::run);
    }

    @Test
    void editedMembersStartNoSecondGroup() {
        forEachSeed(4 * SEEDS, EditedMembers::run);
    }

    @Test
    void restoreIsFinal(@TempDir Path directory) {
        forEachSeed(seed -> RestoredCluster.run(seed, directory));
    }

    @Test
    void loadRecoversOnThinLinks() {
        forEachSeed(ThinLinkOutage::run);
    }

    @Test
    void largeMessagesStayWhole() {
        forEachSeed(LargeMessages::run);
    }

    @Test
    void stalledClientReportsTrueOutcomes() {
        forEachSeed(StalledClient::run);
    }

    @Test
    void slowQueriesAreRepeatedOnlyAfterFaults() {
        forEachSeed(SlowLookups::run);
    }

    @Test
    void defaultProposalsKeepTheirOrderAndOutliveAFailover() {
        forEachSeed(OrderedWrites::run);
    }

    @Test
    void sessionsExpireUnnoticed() {
        forEachSeed(ExpiringSessions::run);
    }

    @Test
    void directoriesStayWhole() {
        forEachSeed(DirectoryFaults::run);
    }

    @ParameterizedTest
    @EnumSource
    void leadersAvoidABadLink(LinkEpisode.Kind kind) {
        forEachSeed((SEEDS + 2) / 3, seed -> LinkEpisode.run(seed, kind));
    }

    /** In this run, the throttled link delays the responses of both voters by more than an election timeout. */
    @Test
    void drainWaitsForVotersWhoseResponsesAreLate() {
        LinkEpisode.run(591, LinkEpisode.Kind.THROTTLED_HOST_DRAINS);
    }

    /** In this run, the balancers act right after the second outage, before the third host's report arrives. */
    @Test
    void flappingHostGetsNoLeadershipWhileReportsAreInFlight() {
        LinkEpisode.run(1030, LinkEpisode.Kind.FLAPPING_HOST);
    }

    @Test
    void groupsWithAWitnessOutliveADrainedHost() {
        forEachSeed(WitnessDrain::run);
    }

    @Test
    void loopsOverAllGroupsEndAndWaitWithoutSteps() {
        forEachSeed((SEEDS + 2) / 3, Loops::run);
    }

    @Test
    void onlyUnneededPeersAreForgotten() {
        forEachSeed(ForgottenPeers::run);
    }

    private static void forEachSeed(LongConsumer episode) {
        forEachSeed(SEEDS, episode);
    }

    private static void forEachSeed(int seeds, LongConsumer episode) {
        for (long seed = 1; seed <= seeds; seed++) {
            try (Quiet quiet = new Quiet()) {
                episode.accept(seed);
            } catch (RuntimeException | AssertionError e) {
                throw new AssertionError("seed " + seed + ": " + e, e);
            }
        }
    }
}
