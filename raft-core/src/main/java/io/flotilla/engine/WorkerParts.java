package io.flotilla.engine;

import io.flotilla.FlotillaException;
import io.flotilla.config.EngineConfig;
import io.flotilla.engine.hibernation.Hibernation;
import io.flotilla.engine.lifecycle.BootstrapChecks;
import io.flotilla.engine.lifecycle.BootstrapConflicts;
import io.flotilla.engine.lifecycle.BootstrapQueries;
import io.flotilla.engine.lifecycle.Drainer;
import io.flotilla.engine.lifecycle.GroupLists;
import io.flotilla.engine.lifecycle.InitialMemberChecks;
import io.flotilla.engine.lifecycle.InitialMemberStarts;
import io.flotilla.engine.lifecycle.Lifecycle;
import io.flotilla.engine.lifecycle.RemovalProbe;
import io.flotilla.engine.lifecycle.ReplicaDeletion;
import io.flotilla.engine.liveness.LossDetector;
import io.flotilla.engine.log.AppendFlow;
import io.flotilla.engine.log.Compaction;
import io.flotilla.engine.log.LogReclaimer;
import io.flotilla.engine.log.PendingWrites;
import io.flotilla.engine.log.ReadStall;
import io.flotilla.engine.log.RecordWrites;
import io.flotilla.engine.routing.PeerRequestServer;
import io.flotilla.engine.routing.Referrals;
import io.flotilla.engine.routing.RequestRouter;
import io.flotilla.engine.routing.RoutingContext;
import io.flotilla.engine.runtime.CallbackExecutor;
import io.flotilla.engine.runtime.HostThreads;
import io.flotilla.engine.runtime.MemoryShares;
import io.flotilla.engine.snapshot.SnapshotFetcher;
import io.flotilla.engine.snapshot.SnapshotScheduler;
import io.flotilla.engine.snapshot.SnapshotSender;
import io.flotilla.engine.worker.ActiveReplicas;
import io.flotilla.engine.worker.Admission;
import io.flotilla.engine.worker.Counters;
import io.flotilla.engine.worker.Inbox;
import io.flotilla.engine.worker.LinkTurns;
import io.flotilla.engine.worker.Outbound;
import io.flotilla.engine.worker.RefusedAppends;
import io.flotilla.engine.worker.StartingReplicas;
import io.flotilla.engine.worker.TimerEntryScheduler;
import io.flotilla.engine.worker.Timers;

/** Creates and connects the parts of one step worker. Each part uses only the parts that are created before it. */
final class WorkerParts {
    /** The worker's index among the host's step workers. */
    final int number;

    final EngineContext context;
    final Counters counters = new Counters();
    final PendingWrites writes = new PendingWrites();
    final StartingReplicas starting = new StartingReplicas();
    final Inbox inbox;
    final Timers timers;
    final TimerEntryScheduler timerEntries;
    final Admission admission;
    final ActiveReplicas groups;
    final Outbound outbound;
    final AppendFlow appends;
    final RefusedAppends refusedAppends;
    final Referrals referrals;
    final CallbackExecutor userCode;
    final RequestRouter router;
    final PeerRequestServer server;
    final SnapshotSender snapshotSender;
    final SnapshotScheduler snapshotScheduler;
    final ReplicaDeletion deletion;
    final Drainer drainer;
    final Lifecycle lifecycle;
    final SnapshotFetcher snapshotFetcher;
    final Hibernation hibernation;
    final InitialMemberChecks memberChecks;
    final InitialMemberStarts memberStarts;
    final GroupLists groupLists;
    final BootstrapQueries bootstrapQueries;
    final BootstrapChecks bootstrapChecks;
    final BootstrapConflicts conflicts;
    final RemovalProbe removalProbe;
    final RecordWrites records;
    final Compaction compaction;
    final LogReclaimer reclaimer;
    final ReadStall readStall;
    final WorkerServices services;

    WorkerParts(int number, EngineContext context) {
        this.number = number;
        this.context = context;
        EngineConfig config = context.config();
        HostThreads threads = context.threads();
        inbox = new Inbox(MemoryShares.inboundFrames(config));
        timers = new Timers(config, context.clock().nanoTime());
        timerEntries = new TimerEntryScheduler(inbox);
        admission =
                new Admission(inbox, timers, context.links(), context.limits().groupsInProgress());
        groups = new ActiveReplicas(
                timers, admission, new LinkTurns(context.links(), timers), config, context.limits(), counters);
        outbound = new Outbound(context.links(), timers::nowNs, inbox::wake);
        appends = new AppendFlow(groups, outbound, context.logReader(), inbox);
        refusedAppends = new RefusedAppends(groups, timers);
        referrals = new Referrals(context.peers(), outbound);
        userCode = new CallbackExecutor(
                context.completions(), threads.applyPool, threads.callbackPool, config.applyWithStep());
        RoutingContext routing = context.routing();
        long firstRequestId = context.random().nextLong();
        router =
                new RequestRouter(number, firstRequestId, routing, groups, starting, timers, inbox, outbound, userCode);
        server = new PeerRequestServer(routing, router, groups, timers, inbox, outbound, userCode);
        snapshotSender = new SnapshotSender(context.transfers(), inbox, timers, groups, outbound);
        compaction = new Compaction(
                groups,
                timers,
                context.incarnations(),
                context.transfers().storage().space());
        reclaimer = new LogReclaimer(number, context.logBudget(), groups, timers, compaction);
        snapshotScheduler = createSnapshotScheduler();
        deletion = new ReplicaDeletion(
                writes, snapshotScheduler, outbound, userCode, context.destroyed(), context.events());
        drainer = new Drainer(groups, timers, outbound, context.peers(), server);
        services = new WorkerServices(this);
        Lifecycle.Host host = new Lifecycle.Host(
                config,
                context.limits(),
                context.random(),
                context.incarnations(),
                context.peers().addresses(),
                threads,
                context.events());
        lifecycle =
                new Lifecycle(host, timers, groups, starting, writes, services, snapshotScheduler, counters, router);
        snapshotFetcher =
                new SnapshotFetcher(context.transfers(), inbox, timers, groups, router, lifecycle.installer());
        hibernation = new Hibernation(
                config,
                context.limits(),
                number,
                context.random().nextLong(),
                groups,
                timers,
                outbound,
                context.incarnations(),
                new LossDetector(groups, timers, outbound, writes));
        groups.setHooks(hibernation);
        memberChecks = new InitialMemberChecks(groups, context.incarnations(), context.events(), outbound);
        memberStarts =
                new InitialMemberStarts(lifecycle, deletion, context.peers(), context.events(), timers, outbound);
        groupLists = new GroupLists(context.incarnations(), context.events(), timers, outbound);
        bootstrapQueries = new BootstrapQueries(number, firstRequestId, context.peers(), timers, outbound);
        bootstrapChecks = new BootstrapChecks(lifecycle, memberStarts, bootstrapQueries, context.peers());
        conflicts = new BootstrapConflicts(groups, lifecycle, timers, outbound);
        removalProbe = new RemovalProbe(context.links().transport(), groups, outbound);
        records = new RecordWrites(writes, services);
        readStall = new ReadStall(context.logReader());
    }

    private SnapshotScheduler createSnapshotScheduler() {
        return new SnapshotScheduler(
                context.threads().snapshots,
                context.transfers(),
                inbox,
                groups,
                writes,
                counters,
                timers,
                reclaimer,
                context.limits().laggingLogBytes());
    }

    /** Fails the pending work of all parts, because the worker has stopped. */
    void close(FlotillaException cause) {
        userCode.end(cause); // must be first: after the inbox ends, callers' threads complete futures through userCode
        snapshotFetcher.close();
        snapshotScheduler.transferWatch().close();
        admission.close(cause);
        inbox.close(cause);
        groups.failPending(cause);
        router.close(cause);
        lifecycle.close(cause);
        records.close(cause);
        drainer.fail(cause);
        deletion.fail(cause);
    }
}
