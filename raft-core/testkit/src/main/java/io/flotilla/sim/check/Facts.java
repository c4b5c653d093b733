package io.flotilla.sim.check;

import io.flotilla.buffer.ByteView;
import io.flotilla.codec.FrameCodec;
import io.flotilla.codec.FrameType;
import io.flotilla.codec.GroupCall;
import io.flotilla.codec.HostRequest;
import io.flotilla.codec.MessageScan;
import io.flotilla.codec.RecordCodec;
import io.flotilla.codec.RequestCodec;
import io.flotilla.codec.StoredRecord;
import io.flotilla.engine.identity.RecordKeys;
import io.flotilla.model.EntryBlock;
import io.flotilla.model.GroupFeatures;
import io.flotilla.model.HardState;
import io.flotilla.model.LogStart;
import io.flotilla.model.LogWrite;
import io.flotilla.model.ReplicaKey;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.model.internal.MessageKind;
import io.flotilla.model.internal.SessionEntry;
import io.flotilla.sim.Setting;
import io.flotilla.sim.SimHost;
import io.flotilla.sim.Violation;
import io.flotilla.sim.World;
import io.flotilla.spi.BadFrameException;
import io.flotilla.spi.RecoveredLog;
import io.flotilla.spi.WriteBatch;
import java.nio.ByteBuffer;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The externally observed state of all groups. It follows every message as it is sent, every batch as it becomes
 * durable, and every state machine call, and passes them to the checkers.
 */
public final class Facts {
    private final World world;
    private final GroupHistories histories = new GroupHistories();
    private static final long FOUNDED = 2;

    private final MessageScan scan = new MessageScan();
    private final MessageScan.Sink sink = this::onMessage;
    private final Map<Coverage, Long> coverage = new EnumMap<>(Coverage.class);
    private final Set<Invariant> waived = EnumSet.noneOf(Invariant.class);
    /** Whether a test runs the hosts and makes the calls, on a stage. */
    private final boolean scripted;

    private int sender;
    private int receiver;

    public Facts(World world, boolean scripted) {
        this.scripted = scripted;
        this.world = world;
        if (!scripted) {
            histories.declare(world.shape());
        }
    }

    /** See {@link io.flotilla.sim.Stage#waive}. */
    public void waive(Invariant invariant) {
        waived.add(invariant);
    }

    /** Whether the test causes this violation on purpose. */
    public boolean isWaived(Violation found) {
        return waived.stream()
                .anyMatch(invariant -> String.valueOf(found.getMessage()).startsWith(invariant + ": "));
    }

    /** How often the run has reached a situation. */
    public long reached(Coverage situation) {
        return coverage.getOrDefault(situation, 0L);
    }

    void count(Coverage situation) {
        coverage.merge(situation, 1L, Long::sum);
    }

    /** Group {@code id} of a scenario, from 1. */
    public GroupFacts group(long id) {
        return histories.all().get((int) id - 1);
    }

    /** Whether every initial member has been active: it has stored an entry of some leader. */
    public boolean isFounded(long id) {
        for (ReplicaFacts replica : group(id).replicas) {
            if (group(id).isFounder(replica.id) && replica.disk.last() < FOUNDED) {
                return false;
            }
        }
        return true;
    }

    /** A frame leaves a host for the host with index {@code target}. */
    public void onFrame(SimHost host, int target, DirectBuffer frame, int length) {
        byte type = frame.getByte(FrameCodec.TYPE_OFFSET);
        sender = host.index();
        receiver = target;
        try {
            if (type == FrameType.MESSAGES.code() || type == FrameType.CONTROL.code()) {
                scan.scan(frame, 0, length, sink);
            } else if (type == FrameType.REQUEST.code()) {
                RequestCodec.decodeRequests(frame, 0, length, request -> onRequest(host, request));
            }
        } catch (BadFrameException e) {
            throw world.violated(Invariant.WELL_FORMED, host + " sends a bad frame", e);
        }
    }

    private void onRequest(SimHost host, HostRequest request) {
        if (request instanceof HostRequest.Malformed malformed) {
            throw world.violated(Invariant.WELL_FORMED, host + " sends a malformed call: " + malformed.problem());
        }
        if (scripted) {
            return; // the calls that a test makes are not known here
        }
        if (request instanceof HostRequest.CallGroup call) {
            onGroupCall(host, group(request.groupId()), call.call());
            return;
        }
        if (request instanceof HostRequest.CallHost call) {
            if (call.service().equals("flotilla.member.awaited")) {
                return; // the question of a wiped host names no group
            }
            // The other calls are the questions of addMember. Each request begins with the group id.
            long groupId = ByteBuffer.wrap(call.request()).getLong();
            world.expect(
                    host.wasAskedToReconfigure(groupId),
                    Invariant.ISOLATION,
                    host + " asks about a member of " + group(groupId) + " that nobody added");
            return;
        }
        if (request instanceof HostRequest.Propose propose) {
            onPropose(host, group(request.groupId()), propose.kind(), propose.payload());
            return;
        }
        boolean asked = request instanceof HostRequest.Transfer
                ? host.wasAskedToTransfer(request.groupId())
                : !(request instanceof HostRequest.Reconfigure) || wasAskedToChange(host, request.groupId());
        world.expect(
                asked,
                Invariant.ISOLATION,
                host + " forwards for " + group(request.groupId()) + " what it was not asked for: " + request);
    }

    private void onGroupCall(SimHost host, GroupFacts group, GroupCall<?> call) {
        world.expect(
                wasAsked(host, group.id, call),
                Invariant.ISOLATION,
                host + " forwards a call to " + group + " that nobody made: " + call);
        if (call instanceof GroupCall.Change) {
            group.askedToChange.set(receiver);
        }
    }

    private void onPropose(SimHost host, GroupFacts group, byte kind, byte[] payload) {
        if (kind == EntryKind.SESSION) {
            SessionModel.Step step = SessionModel.Step.decode(payload, 0, payload.length);
            if (step.operation() == SessionEntry.COMMAND || !world.shape().is(Setting.SESSIONS)) {
                world.checkers().onForward(host, group, step.command());
            }
        } else {
            world.checkers().onForward(host, group, Chain.hashOf(new ByteView(payload), 0, payload.length));
        }
    }

    /** A leader that steps down while it serves the membership change of another host sends it to the new leader. */
    private boolean wasAskedToChange(SimHost host, long group) {
        return host.wasAskedToReconfigure(group) || group(group).askedToChange.get(host.index());
    }

    private boolean wasAsked(SimHost host, long group, GroupCall<?> call) {
        if (call instanceof GroupCall.UseFeature use) {
            return (use.feature() == GroupFeatures.SESSIONS && world.shape().is(Setting.SESSIONS))
                    || (use.feature() == GroupFeatures.LEASES && world.shape().is(Setting.LEASE_MS));
        }
        // A membership call also reads the membership, to check the members that it names.
        boolean changes = call instanceof GroupCall.Change || call instanceof GroupCall.ReadMembership;
        return (call instanceof GroupCall.Transfer && host.wasAskedToTransfer(group))
                || (changes && host.wasAskedToReconfigure(group));
    }

    private void onMessage(MessageScan message) {
        check(sender, message.groupId(), group -> onMessage(group, message));
    }

    /** Runs a check on the history that a host follows, unless that history has violated a waived invariant. */
    private void check(int host, long groupId, Consumer<GroupFacts> check) {
        GroupFacts group = histories.on(host, groupId);
        if (group == null) {
            throw world.violated(
                    Invariant.ISOLATION, "h" + (host + 1) + " acts for group " + groupId + " without a stored replica");
        }
        try {
            if (!group.waived) {
                check.accept(group);
            }
        } catch (Violation violation) {
            if (!isWaived(violation)) {
                throw violation;
            }
            group.waived = true;
        }
    }

    private void onMessage(GroupFacts group, MessageScan message) {
        ReplicaFacts replica = group.find(message.from());
        if (replica == null || replica.host != sender) {
            throw world.violated(
                    Invariant.ISOLATION,
                    "host h" + (sender + 1) + " speaks for " + group + " replica " + message.from());
        }
        if (replica.lost) {
            throw world.violated(
                    Invariant.ISOLATION, group + " replica " + replica.id + " takes part although its disk was wiped");
        }
        if (replica.gone) {
            throw world.violated(
                    Invariant.GONE_FOR_GOOD, group + " replica " + replica.id + " takes part although it was removed");
        }
        replica.hasSent = true;
        long commit = 0;
        switch (message.kind()) {
            case REPLICATE -> commit = message.third();
            case HEARTBEAT, REMOVED -> commit = message.first();
            case REQUEST_VOTE -> {
                replica.stoodTerm = message.term();
                replica.stoodLast = message.first();
            }
            default -> {}
        }
        if (message.term() != replica.ledTerm && isLeaders(message)) {
            world.checkers().onLeader(group, replica, message.term());
            replica.ledTerm = message.term();
        }
        if (commit > group.committed.last()) {
            advance(group, replica, commit, message.term());
        }
        world.checkers().onSend(group, replica, message);
    }

    /** Any replica may reject a ReadIndex request (index 0), or invite a member that never started (term 0). */
    private static boolean isLeaders(MessageScan message) {
        return message.kind().isFromLeader()
                && (message.kind() != MessageKind.INVITE || message.term() != 0)
                && (message.kind() != MessageKind.READ_INDEX_RESPONSE || message.second() != 0);
    }

    /** Extends the oracle, because a replica is the first to report {@code index} as committed. */
    private void advance(GroupFacts group, ReplicaFacts reporter, long index, long term) {
        Chain source = source(group, index);
        if (source == null) {
            throw world.violated(
                    Invariant.COMMIT_RULE,
                    group + " replica " + reporter.id + " commits " + index + ", which no quorum has durably");
        }
        if (group.committed.last() > 0 && !source.agrees(group.committed, group.committed.last())) {
            throw world.violated(
                    Invariant.COMMIT_RULE, group + " replica " + reporter.id + " commits another history at " + index);
        }
        for (long i = group.committed.last() + 1; i <= index; i++) {
            source.resolveSession(i, group.sessions, this::count);
        }
        world.checkers().onCommit(group, reporter, index, term, source);
        for (long i = group.committed.last() + 1; i <= index; i++) {
            group.committedIn((int) i, term);
            if (source.command(i) != 0) {
                group.committedCommand = i;
            }
        }
        group.committed.extendFrom(source, index);
    }

    private static @Nullable Chain source(GroupFacts group, long index) {
        for (ReplicaFacts replica : group.replicas) {
            if (!replica.witness && replica.disk.last() >= index && group.isOnQuorum(replica.disk, index)) {
                return replica.disk;
            }
        }
        return null;
    }

    /** A host has durably deleted these replicas. */
    public void onRemoved(SimHost host, List<ReplicaKey> keys) {
        for (ReplicaKey key : keys) {
            GroupFacts group = histories.on(host.index(), key.groupId());
            ReplicaFacts replica = group == null ? null : group.find(key.replicaId());
            if (replica != null) { // null if it was deleted in the batch that created it
                replica.gone = true;
            }
        }
    }

    /** A batch became durable. */
    public void onSaved(SimHost host, WriteBatch batch) {
        onRemoved(host, batch.removals());
        for (WriteBatch.RecordWrite record : batch.records()) {
            byte[] value = record.value();
            if (scripted && value != null && RecordKeys.isGroupKey(record.key())) {
                histories.onCreated(host, RecordCodec.decode(value, StoredRecord.GroupRecord.class));
            }
        }
        List<LogWrite> writes = batch.writes();
        for (int i = 0; i < writes.size(); i++) {
            LogWrite write = writes.get(i);
            boolean isFirst = i == 0;
            if (scripted) {
                histories.beforeWrite(host, write);
            }
            check(host.index(), write.key().groupId(), group -> {
                ReplicaFacts replica = group.replica(write.key().replicaId(), host);
                onWrite(host, group, replica, write);
                if (isFirst && !replica.lost) {
                    world.checkers().onLook(host, group, replica);
                }
            });
        }
    }

    private void onWrite(SimHost host, GroupFacts group, ReplicaFacts replica, LogWrite write) {
        if (replica.gone || replica.host != host.index()) {
            throw world.violated(
                    Invariant.GONE_FOR_GOOD,
                    host + " begins " + group + " replica " + replica.id + ", which was h" + (replica.host + 1) + "'s");
        }
        replica.written = true;
        group.groupUid = write.groupUid();
        if (replica.lost) {
            return;
        }
        HardState state = write.hardState();
        if (state != null) {
            ceaseToLead(group, replica, state.term());
            world.checkers().onHardState(group, replica, state.term(), state.vote());
            replica.durableTerm = state.term();
            replica.durableVote = state.vote();
        }
        if (write.start() != null) {
            begin(group, replica, write.start());
        }
        for (EntryBlock block : write.blocks()) {
            world.checkers().beforeAppend(group, replica, block);
            WitnessLogs.append(world, group, replica, block);
            group.onAppended(replica.disk, block);
            world.checkers().afterAppend(group, replica, block);
        }
        world.checkers().afterWrite(group, replica);
    }

    /**
     * A replica's log restarts after a snapshot. The snapshot's source may have known of commits that it never
     * announced.
     */
    private void begin(GroupFacts group, ReplicaFacts replica, LogStart start) {
        if (start.index() > group.committed.last()) {
            replica.mayHaveCommitted = Math.max(replica.mayHaveCommitted, start.index());
            advance(group, replica, start.index(), replica.durableTerm);
        }
        world.checkers().onBegin(group, replica, start);
        if (!replica.witness && group.sessions.hasSessions()) {
            count(Coverage.SESSIONS_INSTALLED);
        }
        replica.disk.begin(group.committed, start.index());
    }

    /** Before a former leader changes its term, records how far it could have committed. */
    private static void ceaseToLead(GroupFacts group, ReplicaFacts replica, long newTerm) {
        if (replica.ledTerm != 0 && newTerm > replica.durableTerm && replica.ledTerm == replica.durableTerm) {
            replica.mayHaveCommitted = Math.max(replica.mayHaveCommitted, group.quorumIndexOf(replica.ledTerm));
        }
    }

    /** A log store was opened. */
    public void onOpen(SimHost host, List<RecoveredLog> recovered) {
        Set<ReplicaKey> found = new HashSet<>();
        for (RecoveredLog log : recovered) {
            found.add(log.key());
            onRecovered(host, log);
        }
        for (GroupFacts group : histories.all()) {
            for (ReplicaFacts replica : group.replicas) {
                if (replica.host == host.index()
                        && replica.durableTerm > 0
                        && replica.isThere()
                        && !found.contains(new ReplicaKey(group.id, replica.id))) {
                    check(host.index(), group.id, unused -> {
                        throw world.violated(
                                Invariant.RECOVERY, group + " replica " + replica.id + " is not on its disk any more");
                    });
                }
            }
        }
        world.note(host.number());
    }

    /** A log store has recovered a replica's state, from which the replica is about to start. */
    public void onRecovered(SimHost host, RecoveredLog log) {
        check(host.index(), log.key().groupId(), group -> {
            ReplicaFacts replica = group.replica(log.key().replicaId());
            if (!replica.lost) {
                world.checkers().onOpen(group, replica, log);
            }
        });
    }

    /** A replica starts on a host. */
    public void onStart(SimHost host, long groupId, long replicaId) {
        begin(group(groupId).replica(replicaId, host));
    }

    /** A known replica restarts. */
    public void onStart(long groupId, long replicaId) {
        begin(group(groupId).replica(replicaId));
    }

    private static void begin(ReplicaFacts replica) {
        replica.lives++;
        replica.applied = 0;
        replica.seenCommit = 0;
        replica.seenApplied = 0;
    }

    /** A state machine was created successfully. */
    public void onMachineMade(long groupId, long replicaId) {
        ReplicaFacts replica = group(groupId).replica(replicaId);
        world.expect(
                !replica.witness, Invariant.WITNESS, group(groupId) + " witness " + replicaId + " has a state machine");
        world.expect(
                !replica.machineOpen,
                Invariant.BOUNDED,
                group(groupId) + " replica " + replicaId + " has two open state machines");
        replica.machineOpen = true;
    }

    /** The engine closes a state machine. {@code changing} is whether an update or a sync is in progress. */
    public void onMachineClosing(long groupId, long replicaId, boolean changing) {
        world.expect(
                !changing,
                Invariant.BOUNDED,
                group(groupId) + " replica " + replicaId + " has its machine closed beside an update or a sync");
    }

    /** A state machine was closed. */
    public void onMachineClose(long groupId, long replicaId) {
        group(groupId).replica(replicaId).machineOpen = false;
    }

    /** Whether a host has an open state machine of the group. */
    public boolean hasOpenMachine(SimHost host, long groupId) {
        for (ReplicaFacts replica : group(groupId).replicas) {
            if (replica.host == host.index() && replica.machineOpen) {
                return true;
            }
        }
        return false;
    }

    /** The process of a host has ended, and its state machines with it. */
    public void onEnd(SimHost host) {
        for (GroupFacts group : histories.all()) {
            for (ReplicaFacts replica : group.replicas) {
                replica.machineOpen &= replica.host != host.index();
            }
        }
    }

    /** The state machine of a replica was opened and holds commands up to {@code index}. */
    public void onMachineOpen(long groupId, long replicaId, long index) {
        GroupFacts group = group(groupId);
        ReplicaFacts replica = group.replica(replicaId);
        if (index > group.committed.last()) {
            throw world.violated(
                    Invariant.RECOVERY,
                    group + " replica " + replicaId + " opens a machine with what is not committed");
        }
        replica.applied = index;
    }

    /**
     * A replica's disk was wiped, with its votes and acknowledged entries. During bootstrap, one that never sent a
     * message may start again.
     */
    public void onWipe(long groupId, long replicaId) {
        ReplicaFacts replica = group(groupId).replica(replicaId);
        replica.onWipe(world.shape().is(Setting.FOUNDING) && !replica.hasSent);
        replica.gone |= world.shape().changesMembers();
    }

    /** A host on a stage was wiped. Only a replica that never sent a message may become active again. */
    public void onWipe(SimHost host) {
        for (GroupFacts group : histories.all()) {
            for (ReplicaFacts replica : group.replicas) {
                if (replica.host == host.index()) {
                    replica.onWipe(!replica.hasSent);
                    replica.gone = false; // its tombstone is lost too, so the host may store it again
                }
            }
        }
    }

    /** A state machine on a stage serves a linearizable read that began at this {@link World#nowNs}. */
    public void onLookup(SimHost host, long groupId, long readBeganNs) {
        check(host.index(), groupId, group -> {
            ReplicaFacts replica = group.on(host.index());
            if (replica != null) {
                world.checkers().onLookup(group, replica, readBeganNs);
            }
        });
    }

    /** A state machine applied a command. */
    public void onApply(long groupId, long replicaId, long index, long command, long state, long answer) {
        GroupFacts group = group(groupId);
        ReplicaFacts replica = group.replica(replicaId);
        if (index > group.committed.last()) {
            // A single voter is elected without any message, and commits the entries of earlier memberships with its
            // own.
            long last = replica.disk.last();
            boolean aloneAtIndex = group.members(replica.disk, index).isAlone();
            boolean aloneSince = !aloneAtIndex
                    && replica.ledTerm != replica.durableTerm
                    && group.members(replica.disk, last).isAlone()
                    && replica.disk.term(last) == replica.durableTerm
                    && replica.durableVote == replica.id;
            boolean alone = aloneAtIndex || aloneSince;
            if (!alone && replica.ledTerm == 0) {
                throw world.violated(
                        Invariant.STATE_MACHINE_SAFETY,
                        group + " replica " + replicaId + " applies " + index + ", which no leader said is committed");
            }
            advance(group, replica, aloneSince ? last : index, alone ? replica.durableTerm : replica.ledTerm);
        }
        world.checkers().onApply(group, replica, index, command, state, answer);
        replica.applied = index;
    }
}
