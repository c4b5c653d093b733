package io.flotilla.schedules;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.flotilla.model.GroupFeatures;
import io.flotilla.model.internal.EntryBlockBuilder;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.model.internal.KnownStores;
import io.flotilla.model.internal.LocalInput;
import io.flotilla.model.internal.Message;
import io.flotilla.raft.RaftNode;
import io.flotilla.raft.RoleKind;
import io.flotilla.raft.Support;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Performs the actions of a {@link Schedule} on {@link ProtocolNode}s, as an engine would, and checks the rules of some
 * guarantees. Each replica has its own clocks, and applies its committed entries at once.
 */
public final class ScheduleRun {
    /** By the argument of {@code SET_LEASE}. */
    static final int[] LEASES_MS = {400, 200, 0};

    /** By the argument of {@code ELAPSE}. The last two end a lease on the voters' clocks, but not on the slow one. */
    static final int[] ELAPSED_MS = {40, 184, 368};

    private static final KnownStores STORES = ProtocolCluster.stores(1, 2, 3, 4, 5);

    /** What a replica can do. Asking its protocol would replay its deferred inputs, which change none of these. */
    private record Abilities(boolean timeOut, boolean propose, boolean save, boolean install, boolean support) {}

    private final SafetyChecks checks;
    private final ScheduleGroup group;
    private final ScheduleSnapshots snapshots;
    private final StartingStates starts = new StartingStates(this);

    private final Set<Situation> reached = EnumSet.noneOf(Situation.class);

    private final boolean defers;
    /** By replica id; null from a replica's action until {@link #settle}. */
    private final @Nullable Abilities[] abilities = new Abilities[Schedule.MAX_REPLICAS + 1];

    private long lastCommand;

    public ScheduleRun(Schedule schedule, Guarantee guarantee) {
        this(schedule, EnumSet.of(guarantee), Checks.NONE);
    }

    /** @param observer sees every event, also without a guarantee to check */
    ScheduleRun(Schedule schedule, Set<Guarantee> guarantees, Checks observer) {
        checks = new SafetyChecks(ScheduleGroup.membership(schedule.roles()), guarantees);
        List<Checks> rules = new ArrayList<>();
        if (!guarantees.isEmpty()) {
            rules.addAll(List.of(checks, new ElectionChecks(checks), Situation.recorder(reached)));
        }
        if (guarantees.contains(Guarantee.LEADER_COMPLETENESS)) {
            rules.addAll(List.of(new MatchChecks(checks), new MembershipChecks(checks)));
        }
        if (guarantees.contains(Guarantee.LOG_MATCHING)) {
            rules.add(new SnapshotChecks(checks));
        }
        if (guarantees.contains(Guarantee.LINEARIZABLE_READS)) {
            rules.addAll(List.of(new ReadChecks(checks.quorums()), new LeaseChecks(checks)));
        }
        rules.add(observer);
        Checks all = new AllChecks(rules.toArray(Checks[]::new));
        group = new ScheduleGroup(schedule, all);
        snapshots = new ScheduleSnapshots(all);
        defers = schedule.has(Schedule.Setting.DEFERRAL);
        settle();
    }

    public SafetyChecks checks() {
        return checks;
    }

    public boolean hasReached(Situation situation) {
        return reached.contains(situation);
    }

    ScheduleGroup group() {
        return group;
    }

    /** @throws AssertionError if the action breaks a rule of a guarantee */
    public void perform(Action action) {
        act(action);
        settle();
    }

    /** Lets the steady replicas defer their next inputs. Until then, any state of a replica can be read. */
    void settle() {
        // An invitation starts a replica with a higher id, which this loop has yet to reach.
        for (int id = 1; id <= Schedule.MAX_REPLICAS; id++) {
            ProtocolNode node = group.running(id);
            if (node != null && abilities[(int) node.id()] == null) {
                node.use(raft -> {}); // a check or an action may have replayed its inputs
                finish(node);
                abilities[(int) node.id()] = new Abilities(
                        node.raft().nextDeadlineNs() != Long.MAX_VALUE,
                        node.raft().canPropose(),
                        snapshots.canSave(node),
                        snapshots.canInstall(node),
                        !node.raft().support().reliesOnPulses());
                if (defers && !snapshots.canInstall(node)) {
                    node.trySteady();
                }
            }
        }
    }

    void act(Action action) {
        ProtocolNode node = actorOf(action);
        if (node == null) {
            return;
        }
        node.observeClock();
        switch (action.kind().actor) {
            case GROUP -> starts.reach(action);
            case RECEIVER -> performOnLink(action, node, linkOf(action));
            case REPLICA -> performOnReplica(action, node);
            case LEADER -> performOnLeader(action, node);
        }
        finish(node);
    }

    private void finish(ProtocolNode node) {
        while (node.readRange() || node.apply(Integer.MAX_VALUE) > 0) {
            // Each call has done the work.
        }
        for (long member : node.takeSnapshotsWanted()) {
            snapshots.offer(node, member);
        }
        group.collect(node);
        if (!node.isSteady()) {
            abilities[(int) node.id()] = null;
        }
    }

    /** The replica that takes the action, or that its message is for; null if the action is skipped. */
    @Nullable
    ProtocolNode actorOf(Action action) {
        ProtocolNode node = switch (action.kind().actor) {
            case GROUP, REPLICA -> group.running(action.replica());
            case RECEIVER -> linkOf(action).isEmpty() ? null : group.running(action.argument());
            case LEADER -> group.leaderFrom(action.replica());
        };
        return node != null && hasEffect(action, node) ? node : null;
    }

    private boolean hasEffect(Action action, ProtocolNode node) {
        RaftNode raft = node.raft();
        Abilities can = requireNonNull(abilities[(int) node.id()]);
        return switch (action.kind()) {
            case SYNC, SYNC_ALL -> !node.writes().isEmpty();
            case TIMEOUT -> can.timeOut;
            case SWEEP -> node.hasDeferred();
            case CAMPAIGN, ELECTION_DUE -> raft.role() != RoleKind.LEADER;
            case ASK_FOR_LEADER -> raft.leaderId() == 0;
            case LEADER_LOST, LAPSE -> followsALeader(raft);
            case SUPPORT -> followsALeader(raft) && can.support;
            case READ -> node.config().mayCampaign(); // a witness serves no reads
            case COMPACT -> can.save;
            case INSTALL -> can.install;
            case PROPOSE -> can.propose;
            case OVERDUE, CREDIT, TRANSFER -> isOtherMember(node, action.argument());
            case OFFER -> isOtherMember(node, action.argument()) && (can.save || snapshots.indexOf(node) > 0);
            case CHANGE, ADD, REMOVE -> ScheduleGroup.targetOf(action, raft.membership()) != null;
            default -> true;
        };
    }

    private static boolean followsALeader(RaftNode raft) {
        return raft.role() != RoleKind.LEADER && raft.leaderId() != 0;
    }

    private static boolean isOtherMember(ProtocolNode node, long id) {
        return id != node.id() && node.raft().membership().members().containsKey(id);
    }

    ArrayDeque<Message> linkOf(Action action) {
        return action.kind() == Action.Kind.DELIVER_DELAYED
                ? group.delayed(action.replica(), action.argument())
                : group.link(action.replica(), action.argument());
    }

    private void performOnLink(Action action, ProtocolNode receiver, ArrayDeque<Message> link) {
        switch (action.kind()) {
            case DELIVER, DELIVER_DELAYED -> receiver.step(link.removeFirst());
            case DELIVER_NEWEST -> receiver.step(link.removeLast());
            case DELIVER_ALL -> {
                receiver.gather(true);
                while (!link.isEmpty()) {
                    receiver.observeClock();
                    receiver.step(link.removeFirst());
                }
                receiver.gather(false);
            }
            case DROP -> link.removeFirst();
            case DUPLICATE -> link.addLast(link.getFirst());
            case DELAY -> group.delayed(action.replica(), action.argument()).addLast(link.removeFirst());
            case DISCONNECT -> {
                link.clear();
                ProtocolNode sender = group.running(action.replica());
                if (sender != null) {
                    sender.step(new LocalInput.Unreachable(receiver.id()));
                    finish(sender);
                }
            }
            default -> throw new IllegalArgumentException(action.toString());
        }
    }

    private void performOnReplica(Action action, ProtocolNode node) {
        switch (action.kind()) {
            case SYNC -> node.sync();
            case SYNC_ALL -> node.syncAll();
            case CRASH -> node.restart(snapshots.indexOf(node));
            case RESTART -> node.stopAndStart();
            case TIMEOUT -> node.advanceTo(Math.max(node.nowNs(), node.raft().nextDeadlineNs()));
            case ELAPSE -> {
                long slowNs = ELAPSED_MS[action.argument()] * 1_000_000L;
                group.started().forEach(each -> each.elapse(each.equals(node) ? slowNs : slowNs + slowNs / 10));
            }
            case CAMPAIGN -> node.step(new LocalInput.Campaign());
            case ELECTION_DUE -> node.step(new LocalInput.ElectionDue());
            case ASK_FOR_LEADER -> node.step(new LocalInput.AskForLeader());
            case LEADER_LOST -> node.step(new LocalInput.LeaderLost());
            case RESUME -> node.step(new LocalInput.Resume(ProtocolCluster.ELECTION_TIMEOUT_NS));
            case SUPPORT -> {
                node.use(raft -> raft.support().relyOnPulses());
                setLiveness(node, Support.Liveness.PULSES);
            }
            case LAPSE -> {
                if (action.argument() == 0) {
                    node.use(raft -> raft.support().stopRelying(node.nowNs()));
                } else {
                    setLiveness(node, action.argument() == 1 ? Support.Liveness.SILENT : Support.Liveness.LOST);
                }
            }
            case SWEEP -> node.use(RaftNode::replay);
            case READ -> read(node);
            case COMPACT -> {
                long saved = snapshots.save(node);
                node.step(new LocalInput.Compact(new long[] {saved, saved - 1, Long.MAX_VALUE}[action.argument()]));
            }
            case INSTALL -> snapshots.install(node);
            default -> throw new IllegalArgumentException(action.toString());
        }
    }

    private void setLiveness(ProtocolNode member, Support.Liveness liveness) {
        ProtocolNode leader = group.running(member.raft().leaderId());
        if (leader != null) {
            leader.use(raft -> raft.support().setLiveness(member.id(), liveness, leader.nowNs(), leader.nowNs()));
            finish(leader);
        }
    }

    private void read(ProtocolNode node) {
        long readId = node.nextReadId();
        checks.onReadAsked(node, readId);
        node.step(new LocalInput.Read(readId));
    }

    private void performOnLeader(Action action, ProtocolNode leader) {
        int argument = action.argument();
        switch (action.kind()) {
            case PROPOSE -> propose(leader, argument + 1);
            case HEARTBEAT -> leader.step(new LocalInput.HeartbeatDue());
            case SEND_COMMIT -> leader.step(new LocalInput.CommitDue());
            case SEND_MATCH -> leader.step(new LocalInput.MatchDue());
            case OVERDUE -> leader.step(new LocalInput.ResponseOverdue(argument));
            case CREDIT -> {
                if (group.toggleCredit(leader.id(), argument)) {
                    leader.step(new LocalInput.CreditAvailable(argument));
                }
            }
            case OFFER -> snapshots.offer(leader, argument);
            case TRANSFER -> leader.step(new LocalInput.Transfer(argument));
            case STEP_DOWN -> leader.step(new LocalInput.StepDown());
            case STEP_DOWN_AND_WAIT -> leader.step(new LocalInput.StepDownAndWait());
            case LEASE_READ -> {
                if (!leader.readByLease()) {
                    read(leader);
                }
            }
            case SET_LEASE ->
                leader.step(new LocalInput.SetFeatures(
                        new GroupFeatures(GroupFeatures.LEASES, LEASES_MS[argument], false)));
            case CHANGE, ADD, REMOVE ->
                leader.step(new LocalInput.Reconfigure(
                        requireNonNull(
                                ScheduleGroup.targetOf(action, leader.raft().membership())),
                        STORES));
            case RECORD_STORES -> leader.step(new LocalInput.StoresKnown(STORES));
            default -> throw new IllegalArgumentException(action.toString());
        }
    }

    private void propose(ProtocolNode leader, int commands) {
        leader.use(RaftNode::replay);
        EntryBlockBuilder builder = new EntryBlockBuilder();
        for (int i = 0; i < commands; i++) {
            builder.add(EntryKind.COMMAND, ("command " + ++lastCommand).getBytes(UTF_8));
        }
        RaftNode raft = leader.raft();
        leader.step(
                new LocalInput.Propose(builder.build(raft.lastIndex() + 1, raft.term(), ProtocolCluster.GROUP_UID)));
    }
}
