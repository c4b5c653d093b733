package io.flotilla.engine;

import io.flotilla.FlotillaException;
import io.flotilla.codec.HostRequest;
import io.flotilla.codec.RecordCodec;
import io.flotilla.codec.StoredRecord;
import io.flotilla.engine.flow.Priority;
import io.flotilla.engine.flow.Turn;
import io.flotilla.engine.identity.RecordKeys;
import io.flotilla.engine.worker.ApplyWork;
import io.flotilla.engine.worker.Control;
import io.flotilla.engine.worker.SteadyReplicas;
import io.flotilla.model.LogWrite;
import io.flotilla.model.Membership;
import io.flotilla.model.ReplicaKey;
import io.flotilla.model.internal.Message;
import io.flotilla.model.internal.Update;
import io.flotilla.raft.PeerView;
import io.flotilla.replica.ApplyTask;
import io.flotilla.replica.GroupClock;
import io.flotilla.replica.HostResources;
import io.flotilla.replica.LookupTask;
import io.flotilla.replica.PeerStatus;
import io.flotilla.replica.Replica;
import io.flotilla.replica.ReplicaServices;
import io.flotilla.replica.SnapshotRunner;
import io.flotilla.request.Proposal;
import io.flotilla.request.ReadRequest;
import io.flotilla.request.Request;
import io.flotilla.request.TransferRequest;
import io.flotilla.rsm.ReplicaMachine;
import io.flotilla.spi.WriteBatch;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Routes the output of a step worker's replicas to frames, write batches, the log reader and user-code threads. Owned
 * by the step worker.
 */
final class WorkerServices implements ReplicaServices, SteadyReplicas.Output {
    private static final Logger LOG = LoggerFactory.getLogger(WorkerServices.class);

    private final WorkerParts parts;
    private final HostResources host;
    private final PeerStatus peers;

    /**
     * The last failure that was logged with its stack trace. Repeats omit the trace, because a disk failure gives many
     * replicas the same error.
     */
    private String lastTracedFailure = "";

    WorkerServices(WorkerParts parts) {
        this.parts = parts;
        this.host = parts.context.resources();
        this.peers = new WorkerPeers(parts.context, parts.timers);
    }

    @Override
    public HostResources host() {
        return host;
    }

    @Override
    public PeerStatus peers() {
        return peers;
    }

    @Override
    public SnapshotRunner snapshots() {
        return parts.snapshotScheduler;
    }

    @Override
    public PeerView linksOf(Replica leader) {
        return new MemberLinks(leader);
    }

    @Override
    public void send(String hostId, Message message) {
        parts.outbound.send(hostId, message);
    }

    @Override
    public boolean tryTakeReadTurn(Replica replica, boolean isRepeat) {
        return parts.groups.turns().tryRead(isRepeat ? Turn.REPEAT : Turn.READ, replica);
    }

    @Override
    public boolean tryTakeRepeatTurn(String hostId) {
        return parts.groups.turns().tryTake(Turn.REPEAT, hostId);
    }

    @Override
    public void save(LogWrite write) {
        parts.writes.add(write);
        parts.timers.onSaved(write);
    }

    @Override
    public void save(long groupId, StoredRecord record) {
        parts.writes.add(new WriteBatch.RecordWrite(keyOf(groupId, record), RecordCodec.encode(record)));
    }

    private static String keyOf(long groupId, StoredRecord record) {
        if (record instanceof StoredRecord.MembershipsRecord) {
            return RecordKeys.membershipsKey(groupId);
        } else if (record instanceof StoredRecord.SessionsRecord) {
            return RecordKeys.sessionsKey(groupId);
        } else if (record instanceof StoredRecord.RetainedLogRecord) {
            return RecordKeys.retainedLogKey(groupId);
        } else if (record instanceof StoredRecord.ClockRecord) {
            return RecordKeys.clockKey(groupId);
        } else if (record instanceof StoredRecord.QuarantineRecord) {
            return RecordKeys.quarantineKey(groupId);
        }
        throw new IllegalArgumentException("a replica does not save " + record);
    }

    @Override
    public void onCommitted(Replica replica, Membership membership) {
        parts.groups.hooks().onMembership(replica, membership);
        parts.context.addresses().onMembership(membership);
    }

    @Override
    public void apply(ApplyTask task) {
        if (host.appliesOnStepWorker() && !task.mayBlock()) {
            task.run();
            task.replica().onApplied(task, parts.timers.protocolNowNs());
        } else {
            parts.userCode.runOnPool(new ApplyWork(task, parts.inbox));
        }
    }

    @Override
    public void lookup(LookupTask task) {
        if (host.appliesOnStepWorker() && !task.mayBlock()) {
            task.run();
        } else if (host.appliesOnStepWorker()
                || !parts.context.threads().readPool.offer(task)) {
            parts.userCode.runOnPool(task);
        }
    }

    @Override
    public void onNotYet(ReplicaMachine machine, ReadRequest read) {
        parts.inbox.submit(new Control.Wait(machine, read));
    }

    @Override
    public void readRange(Replica replica, Update.RangeWanted range) {
        parts.appends.read(replica, range);
    }

    @Override
    public void forward(Proposal proposal, Replica follower) {
        parts.router.forwardToLeader(proposal, follower);
    }

    @Override
    public void forward(TransferRequest transfer, Replica follower) {
        parts.router.forward(transfer, follower.leaderHost(), follower.groupUid());
    }

    @Override
    public void fail(Request request, FlotillaException cause) {
        parts.router.fail(request, cause);
    }

    @Override
    public void runCallback(Runnable completing) {
        parts.userCode.run(completing);
    }

    @Override
    public void failAtDeadline(Request request) {
        parts.router.failAtDeadline(request);
    }

    @Override
    public void onFailure(ReplicaKey key, String reason, @Nullable Throwable cause, boolean durable) {
        String thrown = String.valueOf(cause);
        String withheld = cause == null || reason.contains(String.valueOf(cause.getMessage())) ? "" : "; " + thrown;
        Throwable traced = thrown.equals(lastTracedFailure) ? null : cause;
        host.groupLog().log(LOG, Level.ERROR, key.groupId(), key + " is quarantined: " + reason + withheld, traced);
        lastTracedFailure = thrown;
        if (durable) {
            save(key.groupId(), new StoredRecord.QuarantineRecord(key.groupId(), key.replicaId(), reason));
        }
    }

    @Override
    public void onRemoved(Replica replica) {
        parts.deletion.onRemoved(replica);
    }

    @Override
    public void touch(Replica replica) {
        parts.groups.touch(replica);
    }

    @Override
    public void send(String hostId, HostRequest request) {
        parts.outbound.send(hostId, request);
    }

    @Override
    public void onLeadership(Replica replica) {
        if (replica.failure() != null) {
            parts.groups.hooks().onGone(replica);
        }
        parts.groups.hooks().onLeadership(replica);
    }

    @Override
    public void submit(TransferRequest transfer) {
        transfer.start(parts.timers.nowNs());
        parts.router.submit(transfer);
    }

    @Override
    public void offer(Proposal proposal) {
        parts.inbox.offer(proposal);
    }

    @Override
    public long nowNs() {
        return parts.timers.nowNs();
    }

    @Override
    public void reschedule(GroupClock clock) {
        parts.timerEntries.reschedule(clock);
    }

    @Override
    public long resumedNs() {
        return parts.timers.resumedNs();
    }

    @Override
    public long clockNs() {
        return parts.context.clock().nanoTime();
    }

    /** Maps the members of a group to the links to their hosts. */
    private final class MemberLinks implements PeerView {
        private final Replica leader;

        MemberLinks(Replica leader) {
            this.leader = leader;
        }

        @Override
        public boolean tryAcquire(long member, int bytes, boolean lags) {
            return parts.appends.tryAcquire(leader, member, bytes, lags ? Priority.BULK : Priority.FRESH);
        }

        @Override
        public int messageBytes(long member) {
            return parts.outbound.sender(leader.hostOf(member)).frameBytes();
        }

        @Override
        public void onResent(long member, int bytes) {
            parts.context.links().link(leader.hostOf(member)).onResent(bytes);
        }

        @Override
        public boolean acceptsLeadership(long member) {
            return peers.acceptsLeaders(leader.hostOf(member));
        }

        @Override
        public boolean hasShutDown(long member) {
            return peers.hasShutDown(leader.hostOf(member));
        }
    }
}
