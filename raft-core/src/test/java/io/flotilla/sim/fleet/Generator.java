package io.flotilla.sim.fleet;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The fault-injection phase: random operations and faults under load. Each run uses its own mix of actions. */
final class Generator {
    private final Cluster cluster;
    private final Clients clients;
    private final GroupOperations groups;
    private final PlacementOperations placement;
    private final Faults faults;
    /** Each action as often as its weight. */
    private final List<Action> mix = new ArrayList<>();

    private long untilMs;
    private long performed;

    Generator(Cluster cluster, Clients clients, GroupOperations groups, PlacementOperations placement, Faults faults) {
        this.cluster = cluster;
        this.clients = clients;
        this.groups = groups;
        this.placement = placement;
        this.faults = faults;
        List<Action> frequent = cluster.settings.theme().frequent;
        long keepPercent = frequent.isEmpty() ? 30 + cluster.numbers.below(70) : cluster.numbers.skewed(0, 50);
        for (Action action : Action.values()) {
            if (cluster.settings.placement() || !Action.PLACEMENT.contains(action)) {
                long weight = frequent.contains(action)
                        ? 4 + cluster.numbers.below(12)
                        : cluster.numbers.chance(keepPercent) ? 1 : 0;
                mix.addAll(Collections.nCopies((int) weight, action));
            }
        }
        mix.add(Action.SNAPSHOT);
        mix.addAll(Collections.nCopies(cluster.hasRegistry ? 1 + mix.size() / 12 : 0, Action.CREATE));
        mix.addAll(Collections.nCopies(cluster.hasRegistry ? 1 : 0, Action.DESTROY));
    }

    /** Blocks until the time has passed and no call blocks any more. */
    void run(long ms) {
        untilMs = cluster.nowMs() + ms;
        cluster.liveGroups().forEach(this::load);
        Theme theme = cluster.settings.theme();
        long interruptPercent = switch (theme) {
            case LEASES, IDLE -> 0;
            case MEMBERSHIP -> cluster.numbers.pick(3, 10);
            case GENERAL, PLACEMENT, LIFE_CYCLE, APPLICATION -> cluster.numbers.pick(0, 2, 10);
        };
        // A proposal that arrives just before a restored replica replaces its predecessor meets both.
        cluster.onRestored = (group, host) -> {
            if (cluster.nowMs() < untilMs && cluster.numbers.chance(50)) {
                clients.write(group, host, 2000, failure -> {});
            }
        };
        if (theme == Theme.LEASES) {
            new QuorumShifts(cluster, groups, faults, cluster.liveGroups().get(0)).start(untilMs);
        }
        cluster.onMembershipSaved = (group, host) -> {
            if (cluster.nowMs() >= untilMs) {
                return;
            }
            if (cluster.numbers.chance(interruptPercent)) {
                interruptSoon(group);
            } else if (group.copies.isJointOn(host.id) && cluster.numbers.chance(5 * interruptPercent)) {
                faults.detachAfterAcknowledgement(group, host);
            }
        };
        scheduleNext(
                theme == Theme.IDLE || theme == Theme.LEASES
                        ? cluster.numbers.pick(5000, 15_000)
                        : cluster.settings.electionMs() * cluster.numbers.pick(2, 4, 8));
        cluster.stage.runFor(ms);
    }

    long performed() {
        return performed;
    }

    private void load(@Nullable GroupModel group) {
        if (group == null) {
            return;
        }
        boolean idle = cluster.settings.theme() == Theme.IDLE
                || (cluster.liveGroups().size() > 2 && cluster.numbers.chance(30));
        clients.load(
                group,
                idle
                        ? 300_000
                        : cluster.numbers.pick(10, 30, 100)
                                * cluster.liveGroups().size(),
                untilMs);
    }

    private void scheduleNext(long maxPauseMs) {
        cluster.after(cluster.numbers.below(maxPauseMs), () -> {
            if (cluster.nowMs() < untilMs) {
                scheduleNext(maxPauseMs); // first, because the action may block
                performed++;
                perform(cluster.pick(mix), cluster.pick(cluster.liveGroups()), cluster.pick(cluster.hosts));
            }
        });
    }

    private void interruptSoon(GroupModel group) {
        cluster.after(cluster.numbers.pick(0, 1, 10), () -> {
            if (cluster.nowMs() < untilMs) {
                performed++;
                faults.interrupt(group);
            }
        });
    }

    private void perform(Action action, GroupModel group, FleetHost host) {
        Application application = host.application;
        switch (action) {
            case CREATE -> load(groups.createSlowly());
            case IMPORT -> load(groups.exportAndImport(group));
            case RESTORE -> load(groups.restore(group));
            case DESTROY -> interrupted(group, () -> groups.destroy(group));
            case DELETE_REPLICA, STOP_REPLICA -> groups.stopReplica(group, action == Action.DELETE_REPLICA);
            case CHANGE_MEMBERS -> interrupted(group, () -> groups.changeMembers(group));
            case ADD_MEMBER -> groups.addMember(group);
            case REMOVE_LEADER -> interrupted(group, () -> groups.removeLeader(group));
            case TRANSFER -> transferSome();
            case SET_LEASE ->
                interrupted(
                        group,
                        () -> groups.setLease(
                                group, cluster.settings.electionMs() * cluster.numbers.pick(0, 0, 1, 4, 8)));
            case ENABLE_TIME -> interrupted(group, () -> groups.enableTime(group));
            case SET_COMPRESSION -> interrupted(group, () -> groups.setCompression(group));
            case CHECK_CONSISTENCY -> interrupted(group, () -> groups.checkConsistency(group));
            case SNAPSHOT -> groups.snapshot(group);
            case REBUILD -> interrupted(group, () -> groups.rebuild(group));
            case REQUIRE_VERSION -> interrupted(group, () -> groups.requireVersion(group));
            case CHANGE_BUILD -> faults.changeBuild(host);
            case THROW_ONCE -> application.throwsOnce.add(group.id);
            case THROW_ALWAYS -> faults.breakUpdates(group, host);
            case DRAIN -> faults.drain(host);
            case CLOSE -> faults.close(host);
            case JOIN -> placement.update(host, placement::withJoiner);
            case LEAVE -> placement.update(host, placement::withLeaver);
            case REPLACE -> placement.update(host, placement::withReplacements);
            case ZONES -> placement.update(host, placement::withZones);
            case PINS -> placement.update(host, placement::withPins);
            case REPLICA_COUNT -> placement.update(host, config -> config.withReplicas(config.replicas() == 1 ? 3 : 1));
            case MOVE_LIMITS -> placement.update(host, placement::withLimits);
            case CRASH -> faults.crash(host);
            case WIPE -> faults.wipe(host);
            case PAUSE -> host.pause(faults.drawMs() / 3);
            case FILL_DISK -> host.fillDisk(cluster.numbers.chance(50), faults.drawMs());
            case STALL_DISK -> host.stallDisk(faults.drawMs());
            case SLOW_RESTORE -> application.slowUntilMs = faults.breakApplication(host, action);
            case FAIL_RESTORE -> application.failRestoreUntilMs = faults.breakApplication(host, action);
            case FAIL_OPEN -> application.failOpenUntilMs = faults.breakApplication(host, action);
            case DECLINE -> application.declineUntilMs = faults.breakApplication(host, action);
            case CUT_LINK -> faults.cut(host, cluster.pick(cluster.hosts), faults.drawMs());
            case CUT_ONE_WAY -> faults.cutOneWay(host, cluster.pick(cluster.hosts), faults.drawMs());
            case REFUSE -> faults.refuse(host, faults.drawMs());
            case LOSE_FRAMES -> faults.loseFrames(host, cluster.pick(cluster.hosts), faults.drawMs());
            case HANG_WORKER -> host.hangWorker(faults.drawMs() / 3);
            case ISOLATE -> faults.isolate(host, faults.drawMs());
            case HOLD_DATA -> faults.holdData(host, faults.drawMs());
        }
    }

    private void interrupted(GroupModel group, Runnable operation) {
        if (cluster.numbers.chance(30)) {
            interruptSoon(group);
        }
        operation.run();
    }

    /** Writes follow, so that a replica that misses the transfer falls behind even in an idle group. */
    private void transferSome() {
        for (GroupModel each : cluster.sample(cluster.liveGroups(), cluster.numbers.pick(1, 8))) {
            groups.transfer(each);
            clients.load(each, 200, Math.min(untilMs, cluster.nowMs() + 1000));
        }
    }
}
