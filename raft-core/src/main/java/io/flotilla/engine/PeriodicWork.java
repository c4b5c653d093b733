package io.flotilla.engine;

import io.flotilla.engine.worker.Gauges;
import io.flotilla.engine.worker.Timers;
import io.flotilla.replica.Replica;

/** The work that {@link Timers} starts on a step worker. Owned by that worker. */
record PeriodicWork(WorkerParts parts, PeerEvents peers, FrameDelivery frames) implements Timers.Tasks {
    /** When the worker must run again if no input arrives. */
    long nextDeadlineNs() {
        boolean callersWait = !parts.router.isEmpty()
                || parts.server.isReceiving()
                || parts.snapshotSender.hasDelayedChunks()
                || parts.outbound.hasWaiters()
                || parts.refusedAppends.count() > 0
                || parts.userCode.bufferedCount() > 0
                || parts.drainer.hasWaiters()
                || parts.context.starts().isWatching()
                || parts.hibernation.hasBacklog()
                || parts.admission.waitingCount() > 0;
        boolean loaded = parts.counters.gauges().hasNonZeroValue()
                || parts.memberStarts.hasWork()
                || parts.reclaimer.isOutdated()
                || parts.snapshotScheduler.transferWatch().hasWork();
        return Math.min(
                parts.timerEntries.nextDueNs(),
                parts.timers.nextDeadlineNs(parts.groups, callersWait, loaded, parts.hibernation.nextBeatNs()));
    }

    @Override
    public void checkDeadlines() {
        parts.admission.takeExpired().forEach(parts.router::submit);
        parts.router.poll();
        parts.server.poll();
        parts.snapshotSender.sendDue();
        parts.refusedAppends.invite(frames::receive);
        parts.drainer.poll();
        parts.hibernation.wakeQueued();
        parts.reclaimer.checkGrowth();
    }

    @Override
    public void runHousekeeping() {
        long nowNs = parts.timers.nowNs();
        parts.context.threads().checkForStuckTasks(nowNs);
        parts.context.transfers().runHousekeeping(nowNs);
        if (parts.number == 0) {
            parts.context.periodicHostMessages().accept(parts.outbound);
            peers.repeatAnnouncements();
            parts.context.groupLog().logSummaries();
        }
        parts.outbound.removeObsoleteWaiters();
        parts.memberStarts.runHousekeeping();
        parts.bootstrapChecks.runHousekeeping();
        parts.snapshotScheduler.onThreadFreed();
        parts.snapshotSender.runHousekeeping();
        parts.snapshotScheduler.transferWatch().runHousekeeping();
        parts.drainer.repeatDrain();
        parts.reclaimer.runHousekeeping();
        parts.compaction.syncNext();
        parts.snapshotFetcher.runHousekeeping();
        parts.lifecycle.installer().runHousekeeping(nowNs, parts.snapshotFetcher::isFetching);
        publishGauges();
    }

    private void publishGauges() {
        Gauges load = parts.counters.gauges();
        load.add("inbound_bytes", parts.inbox.frameBytes());
        load.add("refused_leaders", parts.refusedAppends.count());
        load.add("queued_requests", parts.admission.waitingCount());
        parts.router.reportGauges(load);
        load.add("write_batches", parts.writes.inFlight());
        load.add("user_work", parts.userCode.bufferedCount());
        load.add("timers_left_over", parts.groups.leakedTimerCount());
        parts.groups.reportGauges(load);
        parts.lifecycle.reportGauges(load);
        parts.snapshotScheduler.reportGauges(load);
        load.publish();
        parts.counters.setSuspended(parts.groups.suspendedCount());
    }

    @Override
    public long maintain(Replica replica) {
        boolean lags = replica.checkLag();
        replica.publishStatus(parts.timers.protocolNowNs());
        if (parts.groups.isCompactionDue()) {
            parts.removalProbe.check(replica);
        }
        parts.compaction.maintain(replica);
        if (lags || (!replica.hasRequestsInProgress() && !replica.isIdle())) {
            parts.groups.touch(replica); // the replica may have timed work, such as retrying a snapshot
        }
        return parts.hibernation.maintain(replica);
    }

    @Override
    public long storeStallNs() {
        long nowNs = parts.timers.protocolNowNs();
        return parts.context
                .storeStall()
                .record(parts.number, Math.max(parts.writes.stallNs(nowNs), parts.readStall.stalledNs(nowNs)));
    }

    @Override
    public boolean awaitsStore(String hostId) {
        return parts.context.awaitsStore().test(hostId);
    }

    @Override
    public void compact() {
        parts.compaction.run();
    }

    @Override
    public void beat(boolean storeStalled) {
        parts.context.threads().replaceBlockedThreads(parts.timers.nowNs());
        parts.context.starts().sample(parts.timers.nowNs());
        parts.snapshotScheduler.replaceSlowSaves(parts.timers.nowNs());
        parts.hibernation.onHeartbeatInterval(storeStalled);
        parts.hibernation.retryUnstartedMembers(parts.context.links().transport());
    }
}
