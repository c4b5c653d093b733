package io.flotilla.engine;

import io.flotilla.FlotillaException;
import io.flotilla.engine.lifecycle.DamageMarks;
import io.flotilla.engine.lifecycle.Lifecycle;
import io.flotilla.engine.runtime.AgentHandle;
import io.flotilla.engine.worker.ActiveReplicas;
import io.flotilla.engine.worker.Control;
import io.flotilla.engine.worker.Counters;
import io.flotilla.engine.worker.InboundBatch;
import io.flotilla.engine.worker.Inbox;
import io.flotilla.engine.worker.Timers;
import io.flotilla.engine.worker.WorkerEvent;
import io.flotilla.replica.GroupClock;
import io.flotilla.replica.Replica;
import io.flotilla.request.EngineThreads;
import io.flotilla.request.ReadRequest;
import io.flotilla.request.Request;
import io.flotilla.rsm.ReplicaMachine;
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
 *   3 Send the batched frames of each peer, before their entries are durable locally (Raft thesis §10.2.1).
 *   4 Submit one write batch for all changed groups to the log writer.
 * </pre>
 *
 * <p>Step 2 also runs early, wherever code must see the effect of the inputs so far: after the frames, before a replica
 * sleeps or stops, before a message counts as lost, and when a link has credit again. It only fills the batches of
 * steps 3 and 4.
 *
 * <p>The {@link io.flotilla.engine.log.LogWriter} commits all pending batches with one transaction and one fsync, then
 * posts {@code WorkerEvent.Durable}. Only then does the protocol release the votes and append acknowledgements that
 * depend on the write. They are sent with that iteration's frames.
 *
 * <p>Events are handled first and timers last, so after a pause, queued heartbeats are processed before any timeout
 * fires. The worker never blocks. Inputs queue in the {@link Inbox}, and requests pass through the
 * {@link io.flotilla.engine.routing.RequestRouter}. {@link Replica#process} carries out a group's work through
 * {@link WorkerServices}, {@code io.flotilla.raft.RaftNode} implements the protocol, and {@link Lifecycle} starts and
 * stops replicas.
 */
public final class StepWorker implements EngineAgent {
    // These limits keep an iteration short, so that the pulses are sent on time.
    private static final int EVENTS_PER_ITERATION = 8192;
    private static final int FRAMES_PER_ITERATION = 256;
    private static final int MESSAGES_PER_ITERATION = 8192;
    private static final int REQUESTS_PER_ITERATION = 32_768;
    private static final int CONTROLS_PER_ITERATION = 1024;

    private final WorkerParts parts;
    private final Inbox inbox;
    private final Timers timers;
    private long iterationNs = Long.MIN_VALUE;
    private volatile long dueNs = Long.MAX_VALUE;
    private final ActiveReplicas groups;
    private final FrameDelivery frames;
    private final EventDelivery events;
    final PeriodicWork periodic;
    /** The request that is being routed. No queue has it then, so a crash would lose it. */
    private @Nullable Request routing;

    private volatile boolean ended;

    /** Creates a worker without replicas. {@code number} is its index among the host's step workers. */
    StepWorker(int number, EngineContext context) {
        this.parts = new WorkerParts(number, context);
        this.inbox = parts.inbox;
        this.timers = parts.timers;
        this.groups = parts.groups;
        this.frames = new FrameDelivery(parts);
        PeerEvents peerEvents = new PeerEvents(parts, parts.context.incarnations());
        this.events = new EventDelivery(parts, peerEvents);
        this.periodic = new PeriodicWork(parts, peerEvents, frames);
    }

    // ---- called by any thread ---------------------------------------------------------------------------------------

    /** Queues a request, which then always completes. Returns false, and queues nothing, if the inbox is full. */
    public boolean offer(Request request) {
        return inbox.offer(request);
    }

    public void submit(Control control) {
        inbox.submit(control);
    }

    void post(WorkerEvent event) {
        inbox.post(event);
    }

    /**
     * Queues the contents of a frame; false if they are dropped because the queue is full. Call {@link #wake}
     * afterwards.
     */
    boolean offer(InboundBatch batch) {
        return inbox.offer(batch);
    }

    void wake() {
        inbox.wake();
    }

    /** Sets the handle that wakes the worker. Until then, inputs only queue. */
    void setAgentHandle(AgentHandle running) {
        inbox.setAgentHandle(running);
    }

    Counters counters() {
        return parts.counters;
    }

    // ---- the iteration ----------------------------------------------------------------------------------------------

    @Override
    public int doWork() {
        EngineThreads.markCurrentThread();
        try {
            return runIteration();
        } finally {
            EngineThreads.unmarkCurrentThread();
        }
    }

    private int runIteration() {
        long nowNs = beginIteration();
        int work = stepGroups(nowNs);
        processGroups();
        work += sendFrames();
        submitWrites();
        return work + endIteration(nowNs);
    }

    private long beginIteration() {
        long nowNs = parts.context.clock().nanoTime();
        iterationNs = nowNs;
        dueNs = nowNs;
        timers.beginIteration(nowNs);
        parts.outbound.beginIteration();
        parts.admission.beginIteration(groups.awakeCount() + groups.suspendedCount());
        return nowNs;
    }

    private int stepGroups(long nowNs) {
        int work = drainEvents(EVENTS_PER_ITERATION);
        work += drainNetwork(work < EVENTS_PER_ITERATION) + parts.hibernation.applyLapses();
        processGroups(); // committed entries do not wait for the new requests
        parts.userCode.flush();
        work += drainControls(CONTROLS_PER_ITERATION) + parts.timerEntries.run(nowNs) + drainRequests();
        parts.bootstrapChecks.run();
        return work + timers.run(periodic, groups);
    }

    private void processGroups() {
        groups.process();
    }

    private int sendFrames() {
        int work = parts.outbound.serveWaiters();
        parts.outbound.flush();
        parts.counters.setMessages(parts.outbound.messageCount());
        parts.counters.setSentBytes(parts.outbound.sentBytes());
        if (!parts.outbound.hostsWithDrops().isEmpty()
                || !parts.outbound.unsentRequestIds().isEmpty()) {
            parts.outbound.hostsWithDrops().forEach(groups.leaders()::onUnreachable);
            parts.router.onUnsent(parts.outbound.unsentRequestIds());
            parts.outbound.clearDropped();
        }
        return work;
    }

    private void submitWrites() {
        if (parts.writes.submit(parts.context.logWriter(), inbox, timers.protocolNowNs())) {
            parts.counters.onWriteBatch();
        }
    }

    /** Returns 1 if work is left for the next iteration. */
    private int endIteration(long nowNs) {
        parts.userCode.flush();
        int left = groups.anyTouched() || parts.hibernation.hasLapses() ? 1 : 0;
        timers.endIteration(nowNs);
        return left;
    }

    private int drainEvents(int limit) {
        int count = 0;
        for (WorkerEvent event = inbox.takeEvent(); event != null; event = inbox.takeEvent()) {
            events.deliver(event);
            groups.processIfBatchIsFull();
            if (++count == limit) {
                break;
            }
        }
        return count;
    }

    /** @param eventsDrained whether the event queue was emptied, so that no pulse waits there */
    private int drainNetwork(boolean eventsDrained) {
        int count = 0;
        int messages = 0;
        while (count < FRAMES_PER_ITERATION && messages < MESSAGES_PER_ITERATION) {
            InboundBatch batch = inbox.takeFrame();
            if (batch == null) {
                if (eventsDrained) {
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

    private int drainControls(int limit) {
        int count = 0;
        for (Control control = inbox.takeControl(); control != null; control = inbox.takeControl()) {
            onControl(control);
            if (++count == limit) {
                break;
            }
        }
        return count;
    }

    private int drainRequests() {
        int count = 0;
        while (count < REQUESTS_PER_ITERATION) {
            Request request = parts.admission.take();
            if (request == null) {
                break;
            }
            routing = request;
            if (groups.find(request.groupId()) == null) {
                drainControls(Integer.MAX_VALUE); // the command that starts the replica may still be queued
            }
            parts.router.submit(request);
            count++;
        }
        routing = null;
        parts.admission.endIteration();
        return count;
    }

    @Override
    public long nextDeadlineNs() {
        long deadlineNs = periodic.nextDeadlineNs();
        dueNs = Math.max(deadlineNs, iterationNs);
        return deadlineNs;
    }

    /** Whether the current iteration began before that time, or the next one was due by then. Thread safe. */
    boolean isOverdueSince(long timeNs) {
        return dueNs < timeNs;
    }

    @Override
    public String roleName() {
        return "step-" + parts.number;
    }

    // ---- inputs -----------------------------------------------------------------------------------------------------

    private void onControl(Control control) {
        if (control instanceof Control.Start start) {
            parts.lifecycle.start(start);
        } else if (control instanceof Control.Stop stop) {
            parts.lifecycle.stop(stop);
        } else if (control instanceof Control.Expect expect) {
            parts.lifecycle.expectInvitation(expect.groupId());
        } else if (control instanceof Control.NotRecovered failed) {
            parts.lifecycle.installer().onNotRecovered(failed, timers.nowNs());
        } else if (control instanceof Control.Released released) {
            parts.lifecycle.installer().onReleased(released.handle());
        } else if (control instanceof Control.LeadershipDeclined declined) {
            DamageMarks.onLeadershipDeclined(declined.handle(), groups);
        } else if (control instanceof Control.DamageChanged changed) {
            DamageMarks.onChanged(changed.handle(), groups, parts.writes);
        } else if (control instanceof Control.Subscribed subscribed) {
            groups.find(subscribed.groupId()); // replays
        } else if (control instanceof Control.Wait wait) {
            onNotYet(wait.machine(), wait.read());
        } else if (control instanceof Control.Save save) {
            parts.records.save(save);
        } else if (control instanceof Control.SaveClocks save) {
            saveClocks(save.durable());
        } else if (control instanceof Control.Drain drain) {
            parts.drainer.begin(drain);
        } else if (control instanceof Control.Undrain) {
            parts.drainer.cancel();
        } else if (control instanceof Control.Declined declined) {
            parts.lifecycle.onDeclined(declined.groupId());
        } else if (control instanceof Control.Delete delete) {
            parts.deletion.delete(delete);
        }
    }

    private void onNotYet(ReplicaMachine machine, ReadRequest read) {
        Replica replica = groups.find(read.groupId());
        if (replica != null && replica.handle().machine().equals(machine) && replica.onNotYet(read)) {
            groups.touch(replica);
        } else {
            parts.router.fail(read, new FlotillaException.NoLeader(read.groupId())); // a local read starts again
        }
    }

    // ---- shutdown ---------------------------------------------------------------------------------------------------

    private void saveClocks(CompletableFuture<@Nullable Void> durable) {
        boolean any = false;
        for (Replica replica : groups.all()) {
            any |= GroupClock.saveBeforeStop(replica);
        }
        if (any) {
            parts.records.save(new Control.Save(null, durable));
        } else {
            durable.complete(null);
        }
    }

    /** Records that the worker has died, and will not run again. Allocates nothing. Thread safe. */
    void onEnded() {
        ended = true;
    }

    boolean hasEnded() {
        return ended;
    }

    /**
     * Handles a crash of the worker: disables its replicas and fails all pending requests. Repeat the call if it
     * throws.
     */
    void onCrash(String reason, FlotillaException cause) {
        try {
            if (routing != null) {
                routing.reject(cause);
                routing = null;
            }
            events.disableAll(reason);
            parts.records.onFenced(reason);
        } finally {
            parts.close(cause);
        }
    }

    /** Handles the last events and fails all pending requests. Call after the worker's thread has stopped. */
    void close(FlotillaException cause) {
        try {
            drainEvents(Integer.MAX_VALUE);
        } finally {
            parts.close(cause);
        }
    }

    /**
     * Returns a future that completes with the result of {@code done}, but on a thread for user code. This worker must
     * complete {@code done}.
     */
    <T extends @Nullable Object> CompletableFuture<T> relayToCaller(CompletableFuture<T> done) {
        return parts.userCode.relay(done);
    }
}
