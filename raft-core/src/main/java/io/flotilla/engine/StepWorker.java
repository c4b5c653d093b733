package io.flotilla.engine;

import io.flotilla.FlotillaException;
import io.flotilla.codec.GroupCall;
import io.flotilla.config.EngineConfig;
import io.flotilla.engine.hibernation.Hibernation;
import io.flotilla.engine.hibernation.LossDetector;
import io.flotilla.engine.lifecycle.DeferredRequests;
import io.flotilla.engine.lifecycle.Drainer;
import io.flotilla.engine.lifecycle.Lifecycle;
import io.flotilla.engine.lifecycle.RemovalProbe;
import io.flotilla.engine.lifecycle.ReplicaDeletion;
import io.flotilla.engine.lifecycle.TransferPacer;
import io.flotilla.engine.log.Compaction;
import io.flotilla.engine.log.PendingWrites;
import io.flotilla.engine.log.ReadStall;
import io.flotilla.engine.log.RecordWrites;
import io.flotilla.engine.routing.PendingForwards;
import io.flotilla.engine.routing.RemoteGroupRouter;
import io.flotilla.engine.routing.RequestForwarder;
import io.flotilla.engine.runtime.AgentHandle;
import io.flotilla.engine.runtime.CallbackExecutor;
import io.flotilla.engine.runtime.MemoryShares;
import io.flotilla.engine.snapshot.SnapshotFetcher;
import io.flotilla.engine.snapshot.SnapshotSaves;
import io.flotilla.engine.snapshot.SnapshotSender;
import io.flotilla.engine.worker.ActiveReplicas;
import io.flotilla.engine.worker.Admission;
import io.flotilla.engine.worker.Control;
import io.flotilla.engine.worker.Counters;
import io.flotilla.engine.worker.InboundBatch;
import io.flotilla.engine.worker.Inbox;
import io.flotilla.engine.worker.Outbound;
import io.flotilla.engine.worker.Timers;
import io.flotilla.engine.worker.WorkerEvent;
import io.flotilla.replica.Replica;
import io.flotilla.replica.SleepState;
import io.flotilla.request.DelayRequest;
import io.flotilla.request.DistantProposal;
import io.flotilla.request.EngineThreads;
import io.flotilla.request.FeatureRequest;
import io.flotilla.request.ForwardedProposal;
import io.flotilla.request.MembershipRequest;
import io.flotilla.request.Proposal;
import io.flotilla.request.ReadRequest;
import io.flotilla.request.ReadyRequest;
import io.flotilla.request.ReconfigureRequest;
import io.flotilla.request.Request;
import io.flotilla.request.SnapshotRequest;
import io.flotilla.request.TransferRequest;
import io.flotilla.spi.EngineAgent;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The event loop that runs the Raft protocol for a set of groups. Each iteration has four steps:
 *
 * <pre>
 *   1 Step the groups with their inputs: events from the log writer and apply workers, network frames,
 *     control commands, client requests, then timers.
 *   2 Pass committed, durable entries to the state machines, complete futures, and batch proposals into
 *     one block per group.
 *   3 Send one frame per peer, before its entries are durable locally (Raft thesis §10.2.1).
 *   4 Submit one write batch for all changed groups to the log writer.
 * </pre>
 *
 * <p>The {@link io.flotilla.engine.log.LogWriter} commits all pending batches with one transaction and one fsync, then
 * posts {@code WorkerEvent.Durable}. Only then does the protocol release the votes and append acknowledgements that
 * depend on the write. They are sent with that iteration's frames.
 *
 * <p>Events are handled first and timers last, so after a pause, queued heartbeats are processed before any timeout
 * fires. The worker never blocks. Inputs queue in the {@link Inbox}. {@link Replica#act} carries out a group's work
 * through {@link WorkerServices}, {@code io.flotilla.raft.RaftNode} implements the protocol, and {@link Lifecycle}
 * starts and stops replicas.
 */
public final class StepWorker implements EngineAgent {
    // A short iteration keeps the pulses on time.
    private static final int REPORTS_PER_TURN = 8192;
    private static final int FRAMES_PER_TURN = 256;
    private static final int MESSAGES_PER_TURN = 8192;
    private static final int REQUESTS_PER_TURN = 32_768;
    private static final int ORDERS_PER_TURN = 1024;

    private final int number;
    private final EngineContext context;
    private final Counters counters = new Counters();
    private final Inbox inbox;
    private final Timers timers;
    private final ActiveReplicas groups;
    private final Outbound outbound;
    private final PendingWrites writes = new PendingWrites();
    private final CallbackExecutor userCode;
    private final RequestForwarder forwarding;
    private final SnapshotSaves saves;
    private final WorkerServices services;
    private final Lifecycle lifecycle;
    private final SnapshotSender uploads;
    private final SnapshotFetcher downloads;
    private final DeferredRequests early;
    private final RemoteGroupRouter elsewhere;
    private final RecordWrites records;
    private final Compaction compaction;
    private final ReplicaDeletion deletion;
    private final Drainer drainer;
    private final FrameDelivery frames;
    private final PeerEvents peerEvents;
    private final ReportDelivery reports;
    private final Hibernation hibernation;
    private final Admission admission;
    private final TransferPacer transfers;
    private final PeriodicWork periodic;

    /** A worker with no replicas; {@code number} is its place among the host's. */
    StepWorker(int number, EngineContext context) {
        this.number = number;
        this.context = context;
        EngineConfig config = context.config();
        this.inbox = new Inbox(MemoryShares.inboundFrames(config));
        this.timers = new Timers(config, context.clock().nanoTime());
        this.admission = new Admission(inbox, timers, context.limits().groupsInProgress());
        this.groups = new ActiveReplicas(timers, admission, config, context.limits());
        this.outbound = new Outbound(context.transport());
        this.userCode = new CallbackExecutor(context.completions(), context.applyPool(), config.applyWithStep());
        PendingForwards forwards = new PendingForwards(number, context.random().nextLong());
        this.uploads = new SnapshotSender(context.transfers(), inbox, timers, groups);
        this.forwarding = createForwarder(forwards);
        this.saves =
                new SnapshotSaves(context.saveThreads(), context.snapshotStorage(), inbox, groups, writes, counters);
        this.deletion = new ReplicaDeletion(writes, saves, outbound, userCode, context.destroyed(), context.events());
        this.transfers =
                new TransferPacer(groups, timers, userCode, context.limits().pacedRounds(), this::place);
        this.drainer = new Drainer(groups, timers, outbound, context.peers(), forwarding);
        this.services = new WorkerServices(
                inbox,
                context,
                timers,
                groups,
                writes,
                outbound,
                forwarding,
                userCode,
                saves,
                deletion,
                uploads,
                this::holdBack);
        Lifecycle.Host host = new Lifecycle.Host(
                config, context.limits(), context.random(), context.pins(), context.transfers(), context.events());
        this.lifecycle = new Lifecycle(host, timers, groups, writes, services, saves, counters, this::place);
        this.downloads =
                new SnapshotFetcher(context.transfers(), inbox, timers, groups, forwarding, lifecycle.installs());
        this.elsewhere = new RemoteGroupRouter(
                context.peers(),
                context.destroyed(),
                context.distantProposals(),
                groups,
                timers,
                outbound,
                forwarding,
                userCode,
                this::place);
        this.early = new DeferredRequests(lifecycle, groups, userCode, timers, elsewhere::adopt);
        this.hibernation = createHibernation();
        groups.setPolicy(hibernation);
        this.frames = FrameDelivery.create(
                context, timers, outbound, groups, forwarding, lifecycle, downloads, deletion, hibernation);
        RemovalProbe orphans = new RemovalProbe(context.transport(), groups, outbound);
        this.peerEvents =
                new PeerEvents(number, context.pins(), context.transport(), outbound, elsewhere, orphans, frames);
        this.records = new RecordWrites(writes, services);
        this.compaction = new Compaction(groups, timers, context.pins());
        this.reports =
                new ReportDelivery(context, timers, counters, writes, saves, uploads, records, compaction, peerEvents);
        this.periodic = createPeriodicWork();
    }

    private RequestForwarder createForwarder(PendingForwards forwards) {
        return new RequestForwarder(
                groups,
                timers,
                inbox,
                outbound,
                userCode,
                forwards,
                context.peers(),
                context.metrics(),
                uploads::accept,
                this::place,
                this::holdBack);
    }

    private Hibernation createHibernation() {
        return new Hibernation(
                context.config(),
                context.limits(),
                number,
                context.random().nextLong(),
                groups,
                timers,
                outbound,
                context.pins(),
                new LossDetector(groups, timers, outbound, writes));
    }

    private PeriodicWork createPeriodicWork() {
        return new PeriodicWork(
                context,
                timers,
                inbox,
                counters,
                writes,
                new ReadStall(context.logReader()),
                userCode,
                saves,
                uploads,
                early,
                this::checkWaiting,
                compaction,
                drainer,
                transfers,
                peerEvents);
    }

    // ---- any thread hands over --------------------------------------------------------------------------------------

    /** Hands over a request, which is answered in any case; false, and it is not, if the inbox is full. Any thread. */
    public boolean offer(Request request) {
        return inbox.offer(request);
    }

    /** Hands over an order of the host. Any thread. */
    public void order(Control control) {
        inbox.order(control);
    }

    /** Hands over a report. Any thread; never dropped. */
    void report(WorkerEvent report) {
        inbox.report(report);
    }

    /** Hands over what a frame brought; false if it is dropped because too many wait. {@link #wake} follows. */
    boolean offer(InboundBatch batch) {
        return inbox.offer(batch);
    }

    void wake() {
        inbox.wake();
    }

    /** Wakes the worker by {@code running}; before that, what is handed over waits for its first turn. */
    void runBy(AgentHandle running) {
        inbox.runBy(running);
    }

    PeriodicWork periodicWork() {
        return periodic;
    }

    /** What the worker has done. Any thread. */
    Counters counters() {
        return counters;
    }

    // ---- the turn ---------------------------------------------------------------------------------------------------

    @Override
    public int doWork() {
        EngineThreads.enter();
        try {
            return turn();
        } finally {
            EngineThreads.leave();
        }
    }

    private int turn() {
        long nowNs = context.clock().nanoTime();
        timers.beginTurn(nowNs);
        outbound.beginTurn();
        admission.beginTurn(groups.count() + groups.suspended());
        int work = drainReports(REPORTS_PER_TURN);
        work += drainNetwork(work < REPORTS_PER_TURN) + hibernation.applyLapses();
        groups.act();
        work += drainOrders(ORDERS_PER_TURN) + drainRequests();
        work += timers.run(periodic, groups);
        groups.act();
        work += flush();
        timers.endTurn(nowNs);
        return work;
    }

    private int drainReports(int limit) {
        int count = 0;
        for (WorkerEvent report = inbox.takeReport(); report != null; report = inbox.takeReport()) {
            reports.deliver(report);
            groups.actIfMany();
            if (++count == limit) {
                break;
            }
        }
        return count;
    }

    /** @param reportsDrained whether no pulse can be waiting among the reports */
    private int drainNetwork(boolean reportsDrained) {
        int count = 0;
        int messages = 0;
        while (count < FRAMES_PER_TURN && messages < MESSAGES_PER_TURN) {
            InboundBatch batch = inbox.takeFrame();
            if (batch == null) {
                if (reportsDrained) {
                    timers.onDrained();
                }
                break;
            }
            frames.deliver(batch);
            messages += batch.messages.size() + batch.requests.size() + batch.responses.size();
            count++;
        }
        return count;
    }

    private int drainOrders(int limit) {
        int count = 0;
        for (Control order = inbox.takeOrder(); order != null; order = inbox.takeOrder()) {
            onOrder(order);
            if (++count == limit) {
                break;
            }
        }
        return count;
    }

    private int drainRequests() {
        int count = 0;
        while (count < REQUESTS_PER_TURN) {
            Request request = admission.take();
            if (request == null) {
                break;
            }
            if (groups.find(request.groupId()) == null) {
                drainOrders(Integer.MAX_VALUE); // the command that starts the replica may still be queued
            }
            admit(request);
            count++;
        }
        admission.endTurn();
        return count;
    }

    private void admit(Request request) {
        if (request.deadlineNs() - timers.nowNs() <= 0 && !(request instanceof DelayRequest)) {
            userCode.refuse(request, Admission.timedOut(request));
        } else if (request instanceof ForwardedProposal forwarded) {
            Replica leader = groups.find(request.groupId(), forwarded.groupUid());
            if (leader != null && leader.failure() == null) {
                place(forwarded.proposal());
            } else {
                userCode.refuse(request, new FlotillaException.NoLeader(request.groupId()));
            }
        } else if (!early.queue(request)) {
            place(request);
        }
    }

    private void checkWaiting() {
        admission.takeLate().forEach(this::admit);
        early.retry(timers.nowNs(), this::place);
    }

    private int flush() {
        outbound.flush();
        counters.setMessages(outbound.messages());
        if (!outbound.dropped().isEmpty() || !outbound.unsent().isEmpty()) {
            outbound.dropped().forEach(groups.leaders()::onUnreachable);
            forwarding.onUnsent(outbound.unsent());
            outbound.forgetDropped();
        }
        if (writes.submit(context.logWriter(), inbox, timers.protocolNowNs())) {
            counters.onWriteBatch();
        }
        userCode.retry();
        return groups.anyTouched() ? 1 : 0;
    }

    @Override
    public long nextDeadlineNs() {
        return periodic.nextDeadlineNs();
    }

    @Override
    public String roleName() {
        return "step-" + number;
    }

    // ---- inputs -----------------------------------------------------------------------------------------------------

    /** A request goes to the replica of its group, which acts on it at the end of the turn. */
    private void place(Request request) {
        if (request instanceof DistantProposal distant) {
            elsewhere.route(distant);
            return;
        }
        if (request instanceof Proposal call && call.kind() == GroupCall.HOST_KIND) {
            elsewhere.serve(call, context.events());
            return;
        }
        if (request instanceof DelayRequest delay) {
            early.delay(delay);
            return;
        }
        Replica replica = groups.find(request.groupId());
        if (replica == null || replica.failure() != null || replica.isRecovering()) {
            if (replica == null || !forwarding.bypass(replica, request)) {
                early.add(request, replica);
            }
            return;
        }
        if (request instanceof ReadyRequest ready) {
            awaitReady(replica, ready);
            return;
        }
        if (!hibernation.onRequest(replica, request)) {
            early.add(request, replica);
            return;
        }
        if (request instanceof Proposal proposal) {
            replica.propose(proposal);
        } else if (request instanceof ReadRequest read) {
            replica.read(read);
        } else if (request instanceof TransferRequest transfer) {
            transfers.start(replica, transfer);
        } else if (request instanceof ReconfigureRequest
                || request instanceof MembershipRequest
                || request instanceof FeatureRequest) {
            replica.membershipCall(request);
        } else if (request instanceof SnapshotRequest snapshot) {
            replica.snapshot(snapshot);
        }
        admission.onRequest(replica);
        groups.onPending(replica, request.deadlineNs());
        groups.touch(replica);
    }

    /** Wakes nobody, so that waiting for all groups after a start does not defeat the pacing of their elections. */
    private void awaitReady(Replica replica, ReadyRequest ready) {
        if (replica.sleep().phase == SleepState.Phase.ASLEEP) {
            userCode.run(() -> ready.answer(null));
            return;
        }
        replica.awaitReady(ready);
        groups.onPending(replica, ready.deadlineNs());
        if (replica.sleep().isAwake()) {
            groups.touch(replica);
        }
    }

    /** A request that is about to fail waits for a leader instead, if that is what it lacks. */
    private boolean holdBack(Request request, FlotillaException cause) {
        return early.holdBack(request, cause) || elsewhere.holdBack(request, cause);
    }

    private void onOrder(Control order) {
        if (order instanceof Control.Start start) {
            lifecycle.start(start);
        } else if (order instanceof Control.Stop stop) {
            lifecycle.stop(stop);
        } else if (order instanceof Control.Expect expect) {
            lifecycle.expect(expect.groupId());
        } else if (order instanceof Control.NotRecovered failed) {
            lifecycle.installs().onNotRecovered(failed, timers.nowNs());
        } else if (order instanceof Control.Released released) {
            lifecycle.installs().onReleased(released.handle());
        } else if (order instanceof Control.Save save) {
            records.save(save);
        } else if (order instanceof Control.Drain drain) {
            drainer.begin(drain);
        } else if (order instanceof Control.Undrain) {
            drainer.cancel();
        } else if (order instanceof Control.Declined declined) {
            lifecycle.onDeclined(declined.groupId());
        } else if (order instanceof Control.Delete delete) {
            deletion.delete(delete);
        }
    }

    // ---- the end ----------------------------------------------------------------------------------------------------

    /** The worker died: nothing of it may look alive, and every caller is told. */
    void die(String reason, FlotillaException cause) {
        try {
            reports.takeOutAll(reason);
            records.onFenced(reason);
        } finally {
            end(cause);
        }
    }

    /** The host closes and the worker's thread has ended: what came back last is taken, whoever still waits is told. */
    void close(FlotillaException cause) {
        try {
            drainReports(Integer.MAX_VALUE);
        } finally {
            end(cause);
        }
    }

    private void end(FlotillaException cause) {
        userCode.end(cause); // first: once the inbox has ended, callers' threads complete futures through it
        downloads.end();
        uploads.end();
        forwarding.end(cause);
        admission.end(cause);
        inbox.end(cause);
        groups.failPending(cause);
        early.end(cause);
        transfers.end(cause);
        elsewhere.end(cause);
        lifecycle.end(cause);
        records.end(cause);
        drainer.end();
        deletion.fail(cause);
    }

    /** Returns a future that follows {@code done}, which this worker will complete, where user code runs. */
    <T extends @Nullable Object> CompletableFuture<T> forCaller(CompletableFuture<T> done) {
        return userCode.relay(done);
    }
}
