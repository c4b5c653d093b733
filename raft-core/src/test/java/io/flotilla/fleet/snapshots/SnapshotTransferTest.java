package io.flotilla.fleet.snapshots;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.NodeHost;
import io.flotilla.ProblemKind;
import io.flotilla.Routing;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.SnapshotLimits;
import io.flotilla.fleet.CatchUpScenario;
import io.flotilla.fleet.Fleet;
import io.flotilla.fleet.HostCounter;
import io.flotilla.statemachine.StateMachineKind;
import io.flotilla.testkit.SnapshotDisk;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** How snapshots travel: they go on where they stopped, leave nothing behind, and keep to the limits of their hosts. */
@Tag("slow")
class SnapshotTransferTest {
    private static final List<String> FOUNDERS = List.of("h1", "h2");

    private final CatchUpScenario late =
            new CatchUpScenario(StateMachineKind.IN_MEMORY, CatchUpScenario.LARGE).started();
    private final SnapshotDisk disk = late.stage.snapshots("h3");

    /** The third host is in the middle of a snapshot of so many parts that it will not have it for a second. */
    private NodeHost fetching() {
        late.forget();
        late.leaveThirdBehind();
        FOUNDERS.forEach(host -> late.stage.setDelay(host, "h3", 150));
        NodeHost third = late.thirdReturns();
        late.await(() -> disk.unfinished() == 1);
        late.stage.runFor(300);
        return third;
    }

    private long length() {
        return disk.length(disk.names().get(0));
    }

    @Test
    void downloadResumesAfterAnInterruption() {
        NodeHost third = fetching();
        long before = length(); // of its own
        late.stage.partition(FOUNDERS, List.of("h3"));
        late.await(() -> third.health().has(ProblemKind.TRANSFER_FAILED));
        assertThat(disk.written() - before).isBetween(1L, length() - 1);
        late.stage.runFor(5_000);
        late.stage.heal();
        late.awaitCaughtUp(3);
        assertThat(disk.written() - before).isEqualTo(length());
        assertThat(disk.unfinished()).isZero();
    }

    @Test
    void repeatedRequestsCauseOneSnapshot() {
        CatchUpScenario disks = new CatchUpScenario(StateMachineKind.ON_DISK, 10).started();
        disks.await(() -> disks.info(1).firstIndex() > 10);
        String leader = "h" + disks.leader();
        disks.stage.hang(leader, "snapshot-0", "snapshot-1");
        disks.fourthJoins();
        disks.stage.runFor(5_000);
        var written = disks.host(1).propose(1, new byte[10], Fleet.LONG, Routing.FORWARD);
        disks.proposed++;
        disks.stage.runFor(5_000);
        disks.stage.hang(leader);
        disks.sim.await(written);
        disks.await(() -> disks.info(1).membership().voters().containsKey(4L));
        disks.awaitCaughtUp(4);
        disks.stage.runFor(10_000);
        assertThat(disks.stage.snapshots(leader).commits()).isEqualTo(1);
    }

    @Test
    void whileTheLeadersHostIsBusyAnotherMemberSends() {
        CatchUpScenario busy = new CatchUpScenario(StateMachineKind.IN_MEMORY, CatchUpScenario.LARGE);
        busy.stage.setSnapshotLimits(new SnapshotLimits(1, 1, Long.MAX_VALUE));
        busy.started().forget();
        busy.leaveThirdBehind();
        SnapshotDisk third = busy.stage.snapshots("h3");
        busy.stage.world().network().setBandwidth(3, 4_000);
        busy.thirdReturns();
        busy.await(() -> third.unfinished() == 1);
        busy.fourthJoins();
        busy.await(() -> busy.info(1).membership().voters().containsKey(4L));
        busy.awaitCaughtUp(4);
        assertThat(third.unfinished()).as("the leader still sends").isEqualTo(1);
        busy.awaitCaughtUp(3);
    }

    /** Two members whose machines are alike save the same bytes at the same index. */
    @Test
    void downloadResumesFromAnotherHostWithTheSameFile() {
        late.forget();
        late.leaveThirdBehind();
        late.stage.runFor(1_000);
        late.sim.await(late.host(1).snapshot(1, Fleet.LONG));
        late.sim.await(late.host(2).snapshot(1, Fleet.LONG));
        FOUNDERS.forEach(host -> late.stage.setDelay(host, "h3", 150));
        long before = disk.written();
        late.thirdReturns();
        late.await(() -> disk.unfinished() == 1);
        late.stage.runFor(300);
        late.sim.await(late.host(1).transferLeadership(1, 3 - late.leader(), Fleet.LONG));
        late.stage.crash("h" + (3 - late.leader()));
        late.awaitCaughtUp(3);
        assertThat(disk.written() - before).isEqualTo(length());
    }

    @Test
    void abandonedDownloadIsDeleted() {
        NodeHost third = fetching();
        late.stage.partition(FOUNDERS, List.of("h3"));
        late.stage.runFor(620_000);
        assertThat(disk.unfinished()).isZero();
        assertThat(disk.names()).hasSize(1);
        assertThat(third.info(1).role()).isNotEqualTo("installing");
        late.stage.heal();
        late.awaitCaughtUp(3);
    }

    @Test
    void aBusyGroupKeepsItsLogFromTheSnapshotOn() {
        NodeHost third = fetching();
        int before = late.machine(3).recoveries();
        late.write(40);
        FOUNDERS.forEach(host -> late.sim.await(late.stage.host(host).snapshot(1, Fleet.LONG)));
        late.write(1);
        late.awaitCaughtUp(3);
        assertThat(late.machine(3).recoveries()).isEqualTo(before + 1);
        assertThat(third.info(1).role()).isEqualTo("follower");
    }

    @Test
    void lostChunksAreRequestedAgain() {
        NodeHost third = fetching();
        long before = length(); // of its own
        // The loss is brief, because a member changes its supplier after three failures, and then starts again.
        FOUNDERS.forEach(host -> late.stage.setLoss(host, "h3", 100));
        late.stage.runFor(500);
        FOUNDERS.forEach(host -> late.stage.setLoss(host, "h3", 0));
        late.await(() -> third.health().has(ProblemKind.TRANSFER_FAILED));
        late.awaitCaughtUp(3);
        assertThat(disk.written() - before).isEqualTo(length());
    }

    /** They come when they are asked for again already, and beside the new ones. */
    @Test
    void lateChunksAreDiscarded() {
        late.forget();
        late.leaveThirdBehind();
        long before = disk.written();
        NodeHost third = late.thirdReturns();
        late.await(() -> disk.unfinished() == 1);
        FOUNDERS.forEach(host -> late.stage.setDelay(host, "h3", 11_000));
        late.await(() -> third.health().has(ProblemKind.TRANSFER_FAILED));
        late.stage.runFor(30_000);
        late.stage.heal();
        late.awaitCaughtUp(3);
        assertThat(disk.written() - before).isEqualTo(length());
    }

    @Test
    void stalledDownloadDoesNotBlockCompaction() {
        fetching();
        long leader = late.leader();
        late.write(40);
        late.sim.await(late.host(leader).snapshot(1, Fleet.LONG));
        late.stage.partition(FOUNDERS, List.of("h3"));
        long held = late.info(leader).firstIndex();
        late.stage.runFor(20_000);
        assertThat(late.info(leader).firstIndex()).isEqualTo(held);
        late.stage.runFor(30_000);
        late.write(1);
        late.await(() -> late.info(leader).firstIndex() > held);
        late.stage.heal();
        late.awaitCaughtUp(3);
    }

    /** Three more groups come to the fourth host, beside the one whose machine does not return. */
    @Test
    void aRecoveryThatHangsKeepsNoOtherGroupWaiting() {
        HostCounter copies = new HostCounter(StateMachineKind.IN_MEMORY, 10);
        int groups = 4;
        boolean[] othersWentOn = new boolean[1];
        copies.beforeRecovery = () -> {
            copies.beforeRecovery = () -> {};
            othersWentOn[0] = late.stage.runUntil(() -> copies.recoveries() == groups - 1, 60_000);
        };
        groupsMoveToTheFourthHost(groups, copies);
        late.await(() -> copies.recoveries() == groups);
        assertThat(othersWentOn[0]).isTrue();
    }

    @Test
    void manyGroupsTakeTurnsAndKeepToTheRate() {
        late.stage.setSnapshotLimits(new SnapshotLimits(1, 1, 1 << 20));
        int groups = 4;
        HostCounter copies = new HostCounter(StateMachineKind.IN_MEMORY, 1 << 20);
        long begun = groupsMoveToTheFourthHost(groups, copies);
        late.await(() -> copies.recoveries() == groups);
        assertThat(late.stage.nowMs() - begun).isBetween(groups * 1_000L - 500, groups * 3_000L);
    }

    /**
     * The first host has so many groups more, whose logs have forgotten, and a fourth becomes a member of each. @return
     * when
     */
    private long groupsMoveToTheFourthHost(int groups, HostCounter copies) {
        late.stage.crash("h3");
        HostCounter machines = new HostCounter(StateMachineKind.IN_MEMORY, 1 << 20);
        late.stage.crash("h1");
        NodeHost first = late.stage.start("h1");
        for (long group = 2; group < 2 + groups; group++) {
            first.startReplica(GroupConfig.founding(group, 1, java.util.Map.of(1L, "h1")), machines.factory());
            late.sim.await(first.ready(group, Fleet.LONG));
            late.sim.await(first.propose(group, new byte[10], Fleet.LONG, Routing.FORWARD));
            late.sim.await(first.snapshot(group, Fleet.LONG));
        }
        late.stage.runFor(1_000);
        NodeHost fourth = late.stage.start("h4");
        late.stage.runFor(500);
        long begun = late.stage.nowMs();
        for (long group = 2; group < 2 + groups; group++) {
            fourth.startReplica(GroupConfig.joining(group), copies.factory());
            var unused = first.addMember(group, "h4", "h4:1", Fleet.LONG);
        }
        return begun;
    }
}
