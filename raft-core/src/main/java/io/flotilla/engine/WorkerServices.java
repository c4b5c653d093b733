package io.flotilla.engine;

import io.flotilla.FlotillaException;
import io.flotilla.codec.Handshake;
import io.flotilla.codec.HostRequest;
import io.flotilla.codec.RecordCodec;
import io.flotilla.codec.StoredRecord;
import io.flotilla.codec.StoredRecord.ClockRecord;
import io.flotilla.codec.StoredRecord.RetainedLogRecord;
import io.flotilla.engine.flow.Priority;
import io.flotilla.engine.flow.Turn;
import io.flotilla.engine.identity.RecordKeys;
import io.flotilla.engine.lifecycle.ReplicaDeletion;
import io.flotilla.engine.log.AppendFlow;
import io.flotilla.engine.log.LogReclaimer;
import io.flotilla.engine.log.PendingWrites;
import io.flotilla.engine.routing.RequestRouter;
import io.flotilla.engine.runtime.CallbackExecutor;
import io.flotilla.engine.snapshot.SnapshotScheduler;
import io.flotilla.engine.worker.ActiveReplicas;
import io.flotilla.engine.worker.ApplyWork;
import io.flotilla.engine.worker.Inbox;
import io.flotilla.engine.worker.Outbound;
import io.flotilla.engine.worker.SteadyReplicas;
import io.flotilla.engine.worker.TimerEntryScheduler;
import io.flotilla.engine.worker.Timers;
import io.flotilla.engine.worker.WorkerEvent;
import io.flotilla.model.KnownStores;
import io.flotilla.model.LogWrite;
import io.flotilla.model.Membership;
import io.flotilla.model.MembershipEntry;
import io.flotilla.model.Message;
import io.flotilla.model.ReplicaKey;
import io.flotilla.model.Update;
import io.flotilla.raft.RaftNode;
import io.flotilla.replica.ApplyTask;
import io.flotilla.replica.Completions;
import io.flotilla.replica.GroupClock;
import io.flotilla.replica.LookupTask;
import io.flotilla.replica.Replica;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.replica.ReplicaServices;
import io.flotilla.replica.SnapshotTask;
import io.flotilla.report.GroupLog;
import io.flotilla.request.LeaderCalls;
import io.flotilla.request.Measurements;
import io.flotilla.request.Proposal;
import io.flotilla.request.Request;
import io.flotilla.request.TransferRequest;
import io.flotilla.snapshot.DiskReports;
import io.flotilla.snapshot.DiskSpace;
import io.flotilla.snapshot.OutgoingSnapshot;
import io.flotilla.snapshot.SnapshotSaver;
import io.flotilla.snapshot.SnapshotSlots;
import io.flotilla.snapshot.TransferFileQuota;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.WriteBatch;
import java.util.List;
import java.util.Objects;
import java.util.Set;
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

    private final Inbox inbox;
    private final EngineContext context;
    private final Timers timers;
    private final TimerEntryScheduler timerEntries;
    private final ActiveReplicas groups;
    private final PendingWrites writes;
    private final Outbound outbound;
    private final AppendFlow appends;
    private final RequestRouter router;
    private final CallbackExecutor userCode;
    private final SnapshotScheduler snapshotScheduler;
    private final ReplicaDeletion deletion;

    private final LogReclaimer reclaimer;
    private final boolean applyWithStep;

    /**
     * The last failure that was logged with its stack trace. Repeats omit the trace, because a disk failure gives many
     * replicas the same error.
     */
    private String lastTracedFailure = "";

    WorkerServices(
            Inbox inbox,
            EngineContext context,
            Timers timers,
            TimerEntryScheduler timerEntries,
            ActiveReplicas groups,
            PendingWrites writes,
            Outbound outbound,
            AppendFlow appends,
            RequestRouter router,
            CallbackExecutor userCode,
            SnapshotScheduler snapshotScheduler,
            ReplicaDeletion deletion,
            LogReclaimer reclaimer) {
        this.reclaimer = reclaimer;
        this.inbox = inbox;
        this.context = context;
        this.timers = timers;
        this.timerEntries = timerEntries;
        this.groups = groups;
        this.writes = writes;
        this.outbound = outbound;
        this.appends = appends;
        this.router = router;
        this.userCode = userCode;
        this.snapshotScheduler = snapshotScheduler;
        this.deletion = deletion;

        this.applyWithStep = context.config().applyWithStep();
    }

    @Override
    public void send(String hostId, Message message) {
        outbound.send(hostId, message);
    }

    @Override
    public boolean tryAcquireCredit(Replica leader, long member, int bytes, boolean lags) {
        return appends.tryAcquire(leader, member, bytes, lags ? Priority.BULK : Priority.FRESH);
    }

    @Override
    public boolean tryTakeReadTurn(Replica replica, boolean isRepeat) {
        return groups.turns().tryRead(isRepeat ? Turn.REPEAT : Turn.READ, replica);
    }

    @Override
    public boolean tryTakeRepeatTurn(String hostId) {
        return groups.turns().tryTake(Turn.REPEAT, hostId);
    }

    @Override
    public int frameBytes(String hostId) {
        return outbound.sender(hostId).frameBytes();
    }

    @Override
    public void onResent(String hostId, int bytes) {
        context.links().link(hostId).onResent(bytes);
    }

    @Override
    public void save(LogWrite write) {
        writes.add(write);
        timers.onSaved(write);
    }

    @Override
    public void recordMemberships(long groupId, long groupUid, List<MembershipEntry> memberships) {
        byte[] record = RecordCodec.encode(new StoredRecord.MembershipsRecord(groupId, groupUid, memberships));
        writes.add(new WriteBatch.RecordWrite(RecordKeys.membershipsKey(groupId), record));
    }

    @Override
    public void onCommitted(Replica replica, Membership membership) {
        groups.hooks().onMembership(replica);
        context.addresses().onMembership(membership);
    }

    @Override
    public void apply(ApplyTask task) {
        if (applyWithStep && !task.mayBlock()) {
            task.run();
            task.replica().onApplied(task, timers.protocolNowNs());
        } else {
            userCode.runOnPool(new ApplyWork(task, inbox));
        }
    }

    @Override
    public boolean tryReserveSnapshotThread(Replica replica) {
        return snapshotScheduler.tryReserveThread(replica);
    }

    @Override
    public void save(SnapshotTask task) {
        snapshotScheduler.begin(task);
    }

    @Override
    public void watchTransfers(Replica replica) {
        snapshotScheduler.transferWatch().add(replica);
    }

    @Override
    public String newSnapshotName(ReplicaKey key, long index, String suffix) {
        return context.transfers().newFileName(key, index, suffix);
    }

    @Override
    public SnapshotSaver newSnapshotSaver() {
        return context.transfers().newSaver();
    }

    @Override
    public void lookup(LookupTask task) {
        if (applyWithStep && !task.mayBlock()) {
            task.run();
        } else if (applyWithStep || !context.readPool().offer(task)) {
            userCode.runOnPool(task);
        }
    }

    @Override
    public void readRange(Replica replica, Update.RangeWanted range) {
        appends.read(replica, range);
    }

    @Override
    public LogDb store() {
        return context.logReader().store();
    }

    @Override
    public int maxPartBytes() {
        return context.limits().maxPartBytes();
    }

    @Override
    public void forward(Proposal proposal, Replica follower) {
        router.forwardToLeader(proposal, follower);
    }

    @Override
    public void forward(TransferRequest transfer, Replica follower) {
        router.forward(transfer, follower.leaderHost(), follower.groupUid());
    }

    @Override
    public boolean lacksFeature(String hostId, long feature) {
        return context.incarnations().lacksFeature(hostId, feature);
    }

    @Override
    public boolean isStoreRefused(String hostId) {
        return context.incarnations().refused().hasNewStore(hostId);
    }

    @Override
    public KnownStores stores(RaftNode raft, Membership membership) {
        return context.peers().stores(raft, membership);
    }

    @Override
    public @Nullable String olderHost(Set<String> members) {
        return context.peers().olderHost(members);
    }

    @Override
    public void fail(Request request, FlotillaException cause) {
        router.fail(request, cause);
    }

    @Override
    public void runCallback(Runnable completing) {
        userCode.run(completing);
    }

    @Override
    public void failAtDeadline(Request request) {
        router.failAtDeadline(request);
    }

    @Override
    public void onFailure(ReplicaKey key, String reason, @Nullable Throwable cause, boolean durable) {
        String thrown = String.valueOf(cause);
        Throwable traced = thrown.equals(lastTracedFailure) ? null : cause;
        groupLog().log(LOG, Level.ERROR, key.groupId(), key + " is quarantined: " + reason, traced);
        lastTracedFailure = thrown;
        if (!durable) {
            return;
        }
        byte[] record = RecordCodec.encode(new StoredRecord.QuarantineRecord(key.groupId(), key.replicaId(), reason));
        writes.add(new WriteBatch.RecordWrite(RecordKeys.quarantineKey(key.groupId()), record));
    }

    @Override
    public void onRemoved(Replica replica) {
        deletion.onRemoved(replica);
    }

    @Override
    public Completions completions() {
        return context.completions();
    }

    @Override
    public void touch(Replica replica) {
        groups.touch(replica);
    }

    @Override
    public boolean appliesOnStepWorker() {
        return applyWithStep;
    }

    @Override
    public void send(String host, HostRequest request) {
        outbound.send(host, request);
    }

    @Override
    public SnapshotSlots outgoingSlots() {
        return context.transfers().outgoing();
    }

    @Override
    public TransferFileQuota transferFiles() {
        return context.transfers().quota();
    }

    @Override
    public OutgoingSnapshot openSnapshot(String name) {
        return context.transfers().open(name);
    }

    @Override
    public void closeSnapshot(OutgoingSnapshot file) {
        context.transfers().close(file);
    }

    @Override
    public void fetch(Replica replica, Message.SnapshotOffer offer, String fromHost) {
        inbox.post(new WorkerEvent.Offered(replica, offer, fromHost));
    }

    @Override
    public void onLeadership(Replica replica) {
        if (replica.failure() != null) {
            groups.hooks().onGone(replica);
        }
        groups.hooks().onLeadership(replica);
    }

    @Override
    public void recordSessions(ReplicaHandle handle, StoredRecord.SessionsRecord checkpoint) {
        handle.publishSessions(checkpoint);
        writes.add(new WriteBatch.RecordWrite(
                RecordKeys.sessionsKey(handle.config().groupId()), RecordCodec.encode(checkpoint)));
    }

    @Override
    public void recordRetainedLog(ReplicaHandle handle, RetainedLogRecord record) {
        handle.publishRetainedLog(record);
        writes.add(new WriteBatch.RecordWrite(
                RecordKeys.retainedLogKey(handle.config().groupId()), RecordCodec.encode(record)));
    }

    @Override
    public long featuresOf(String hostId) {
        return context.incarnations().reportedFeaturesOf(hostId);
    }

    @Override
    public LeaderCalls leaderCalls() {
        return Objects.requireNonNull(context.leaderCalls().get());
    }

    @Override
    public boolean isDraining(String hostId) {
        return context.incarnations().loads().isDraining(hostId, timers.nowNs());
    }

    @Override
    public boolean acceptsLeaders(String hostId) {
        return context.incarnations().loads().acceptsLeaders(hostId, timers.nowNs());
    }

    @Override
    public boolean isHeard(String hostId) {
        return !context.links().isSilent(hostId, context.links().timings().electionTimeoutNs(), timers.nowNs());
    }

    @Override
    public boolean isSlow(String hostId) {
        return context.incarnations().loads().isSlow(hostId, timers.nowNs());
    }

    @Override
    public boolean isLinkDown(String oneHost, String otherHost) {
        return context.incarnations().loads().downLinks().isBad(oneHost, otherHost, timers.nowNs());
    }

    @Override
    public boolean isLinkBad(String oneHost, String otherHost) {
        return context.incarnations().loads().badLinks().isBad(oneHost, otherHost, timers.nowNs());
    }

    @Override
    public boolean exchangesLagWith(String hostId) {
        return context.limits().support() && !lacksFeature(hostId, Handshake.LAG_REPORTS);
    }

    @Override
    public void onLastingLag() {
        context.incarnations().loads().onLocalLag(timers.nowNs());
    }

    @Override
    public void submit(TransferRequest transfer) {
        transfer.start(timers.nowNs());
        router.submit(transfer);
    }

    @Override
    public long nowNs() {
        return timers.nowNs();
    }

    @Override
    public String hostId() {
        return context.incarnations().ownHostId();
    }

    @Override
    public void reschedule(GroupClock clock) {
        timerEntries.reschedule(clock);
    }

    @Override
    public void recordClock(ClockRecord record) {
        writes.add(new WriteBatch.RecordWrite(RecordKeys.clockKey(record.groupId()), RecordCodec.encode(record)));
    }

    @Override
    public long resumedNs() {
        return timers.resumedNs();
    }

    @Override
    public long clockNs() {
        return context.clock().nanoTime();
    }

    @Override
    public void onLogApplied(long bytes, long blocks) {
        reclaimer.onApplied(bytes, blocks);
    }

    @Override
    public boolean isHostDown(String hostId) {
        return !hostId.equals(hostId()) && context.links().isSilent(hostId, LogReclaimer.HOST_DOWN_NS, timers.nowNs());
    }

    @Override
    public DiskSpace diskSpace() {
        return context.transfers().diskSpace();
    }

    @Override
    public DiskReports diskReports() {
        return context.transfers().diskReports();
    }

    @Override
    public Measurements metrics() {
        return context.metrics();
    }

    @Override
    public GroupLog groupLog() {
        return context.groupLog();
    }

    @Override
    public long laggingLogBytes() {
        return context.limits().laggingLogBytes();
    }

    @Override
    public boolean hasShutDown(String hostId) {
        long silenceNs = context.links().timings().electionTimeoutNs() / 3;
        return context.links().isSilent(hostId, silenceNs, timers.nowNs()) && isDraining(hostId);
    }
}
