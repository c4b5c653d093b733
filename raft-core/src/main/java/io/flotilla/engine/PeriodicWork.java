package io.flotilla.engine;

import io.flotilla.engine.lifecycle.DeferredRequests;
import io.flotilla.engine.lifecycle.Drainer;
import io.flotilla.engine.lifecycle.TransferPacer;
import io.flotilla.engine.log.Compaction;
import io.flotilla.engine.log.PendingWrites;
import io.flotilla.engine.log.ReadStall;
import io.flotilla.engine.runtime.CallbackExecutor;
import io.flotilla.engine.snapshot.SnapshotSaves;
import io.flotilla.engine.snapshot.SnapshotSender;
import io.flotilla.engine.worker.Counters;
import io.flotilla.engine.worker.Gauges;
import io.flotilla.engine.worker.Inbox;
import io.flotilla.engine.worker.Timers;
import io.flotilla.replica.Replica;

/** The work that {@link Timers} starts on a step worker. Owned by that worker. */
record PeriodicWork(
        EngineContext context,
        Timers timers,
        Inbox inbox,
        Counters counters,
        PendingWrites writes,
        ReadStall reads,
        CallbackExecutor userCode,
        SnapshotSaves saves,
        SnapshotSender uploads,
        DeferredRequests early,
        Runnable checkWaiting,
        Compaction compaction,
        Drainer drainer,
        TransferPacer transfers,
        PeerEvents peers)
        implements Timers.Tasks {

    private FrameDelivery parts() {
        return peers.parts();
    }

    /** When the worker must run again by itself. */
    long nextDeadlineNs() {
        boolean callersWait = parts().forwarding().count() > 0
                || !early.isEmpty()
                || !peers.router().isEmpty()
                || uploads.anyWaiting()
                || drainer.hasWaiters()
                || transfers.count() > 0
                || parts().hibernation().hasBacklog()
                || parts().groups().admission().waiting() > 0;
        boolean loaded = counters.load().isLoaded() || parts().memberStarts().hasWork();
        return timers.nextDeadlineNs(
                parts().groups(), callersWait, loaded, parts().hibernation().nextBeatNs());
    }

    @Override
    public void checkDeadlines() {
        checkWaiting.run();
        parts().forwarding().checkDeadlines();
        peers.router().checkDeadlines(timers.nowNs());
        uploads.sendDue();
        drainer.poll();
        transfers.poll();
        parts().hibernation().admitQueued();
    }

    @Override
    public void lookAround() {
        long nowNs = timers.nowNs();
        context.applyPool().watch(nowNs);
        context.readPool().watch(nowNs);
        context.saveThreads().pool().watch(nowNs);
        context.hashThreads().watch(nowNs);
        context.transfers().watch(nowNs);
        if (peers.worker() == 0) {
            context.hostNews().accept(peers.outbound());
            peers.repeatAnnouncements();
        }
        parts().memberStarts().lookAround();
        saves.onRoom();
        uploads.lookAround();
        drainer.repeat();
        compaction.syncNext();
        parts().downloads().lookAround();
        parts().lifecycle().installs().lookAround(nowNs);
        publishGauges();
    }

    private void publishGauges() {
        Gauges load = counters.load();
        load.add("inbound_bytes", inbox.frameBytes());
        load.add("queued_requests", parts().groups().admission().waiting());
        load.add("forwarded_requests", parts().forwarding().count());
        load.add(
                "early_requests",
                early.count() + transfers.count() + peers.router().count());
        load.add("write_batches", writes.inFlight());
        load.add("user_work", userCode.waiting());
        load.add("timers_left_over", parts().groups().timersLeftOver());
        parts().groups().tell(load);
        parts().lifecycle().tell(load);
        saves.tell(load);
        load.publish();
        counters.setSuspended(parts().groups().suspended());
    }

    @Override
    public long maintain(Replica replica) {
        replica.publishStatus(timers.protocolNowNs());
        if (parts().groups().isCompactionDue()) {
            peers.probe().check(replica);
        }
        compaction.maintain(replica);
        if (!replica.hasRequestsInProgress() && !replica.isIdle()) {
            parts().groups().touch(replica); // it may wait for a time, such as that of the next attempt at a snapshot
        }
        return parts().hibernation().maintain(replica);
    }

    @Override
    public long storeSilentNs() {
        long nowNs = timers.protocolNowNs();
        return context.storeSilence().note(peers.worker(), Math.max(writes.silentNs(nowNs), reads.stalledNs(nowNs)));
    }

    @Override
    public boolean awaitsStore(String hostId) {
        return context.awaitsStore().test(hostId);
    }

    @Override
    public void compact() {
        compaction.run();
    }

    @Override
    public void beat(boolean storeStalled) {
        parts().hibernation().beat(storeStalled);
    }
}
