package io.flotilla.engine.worker;

import io.flotilla.FlotillaException;
import io.flotilla.codec.GroupCall;
import io.flotilla.engine.runtime.AgentHandle;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.model.internal.MemoryBudget;
import io.flotilla.request.GroupCallRequest;
import io.flotilla.request.Proposal;
import io.flotilla.request.ReadRequest;
import io.flotilla.request.Request;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jctools.queues.atomic.MpscAtomicArrayQueue;
import org.jspecify.annotations.Nullable;

/**
 * A step worker's input queues and wake-up signal. Any thread may add; only the worker consumes. After {@link #close},
 * submissions are answered immediately.
 *
 * <p>Events and control commands are never dropped: they are few, or bounded by the worker's own in-flight work. The
 * frame and request queues are bounded. Their relaxed poll does not spin for a producer that was descheduled while it
 * added; that producer wakes the worker afterwards.
 */
public final class Inbox {
    private static final int NETWORK_CAPACITY = 4096;
    private static final long MAX_NETWORK_BYTES = 64L << 20;
    private static final int REQUEST_CAPACITY = 1 << 17;

    private final ConcurrentLinkedQueue<WorkerEvent> events = new ConcurrentLinkedQueue<>();
    private final ConcurrentLinkedQueue<Control> controls = new ConcurrentLinkedQueue<>();
    private final MpscAtomicArrayQueue<InboundBatch> network = new MpscAtomicArrayQueue<>(NETWORK_CAPACITY);
    /** The total size of the queued frames, in bytes. */
    private final MemoryBudget networkBytes = new MemoryBudget(MAX_NETWORK_BYTES);

    /**
     * Above this many bytes, entries are refused. Their leader then waits for the answer to a probe, which queues
     * behind the backlog.
     */
    private final long maxAppendBytes;

    private final MpscAtomicArrayQueue<Request> requests = new MpscAtomicArrayQueue<>(REQUEST_CAPACITY);

    /** Proposals and reads are refused while this many requests wait. */
    private volatile int loadLimit = Integer.MAX_VALUE;

    private volatile AgentHandle worker = AgentHandle.NONE;
    /** Why requests are refused; null while the worker runs. */
    private volatile @Nullable FlotillaException ended;

    public Inbox(long maxAppendBytes) {
        this.maxAppendBytes = Math.min(maxAppendBytes, MAX_NETWORK_BYTES * 3 / 4);
    }

    /** Sets the handle that wakes the worker. Until then, inputs only queue. */
    public void setAgentHandle(AgentHandle running) {
        worker = running;
        running.wake();
    }

    public void wake() {
        worker.wake();
    }

    // ---- called by any thread ---------------------------------------------------------------------------------------

    /** Queues a request, which then always completes. Returns false, and queues nothing, if the queue is full. */
    public boolean offer(Request request) {
        int limit = loadLimit;
        if ((limit != Integer.MAX_VALUE && isSheddable(request) && requests.size() >= limit)
                || !requests.offer(request)) {
            return false;
        }
        // This is a full fence: either the final drain sees the request, or this thread sees that the inbox is closed.
        worker.wake();
        FlotillaException cause = ended;
        if (cause != null) {
            refuseRequests(cause);
        }
        return true;
    }

    /** The error for a request that {@link #offer(Request)} has refused. */
    public static FlotillaException queueFullError() {
        return new FlotillaException.Busy("the request queue of the group's step worker is full; back off");
    }

    /**
     * Whether the request may be refused under overload. Administrative calls are exempt, because they may be needed to
     * end the overload. Timer entries are exempt too, because {@link TimerEntryScheduler} limits them. So is a
     * session's first command, because its opening was admitted.
     */
    private static boolean isSheddable(Request request) {
        Request local = request.future();
        return (local instanceof Proposal proposal && proposal.kind() != EntryKind.TIMER && !proposal.followsOpening())
                || local instanceof ReadRequest
                || (local instanceof GroupCallRequest<?> call && call.call() instanceof GroupCall.Query);
    }

    /** Queues a control command. Its future, if it has one, always completes. */
    public void submit(Control control) {
        controls.add(control);
        worker.wake(); // a full fence, as for requests
        FlotillaException cause = ended;
        if (cause != null) {
            refuseControls(cause);
        }
    }

    public void post(WorkerEvent event) {
        events.add(event);
        worker.wake();
    }

    /**
     * Queues the contents of a frame; false if they are dropped because the queue is full. Call {@link #wake}
     * afterwards.
     */
    public boolean offer(InboundBatch batch) {
        if (networkBytes.reservedBytes() + batch.bytes > maxAppendBytes) {
            batch.refuseEntries();
        }
        if (!networkBytes.tryReserve(batch.bytes)) {
            return false;
        }
        boolean taken = network.offer(batch);
        if (!taken) {
            networkBytes.release(batch.bytes);
        }
        return taken;
    }

    // ---- called by the worker ---------------------------------------------------------------------------------------

    /** The next event; null if there is none. The other {@code take} methods work alike. */
    public @Nullable WorkerEvent takeEvent() {
        return events.poll();
    }

    public @Nullable Control takeControl() {
        return controls.poll();
    }

    public @Nullable InboundBatch takeFrame() {
        InboundBatch batch = network.relaxedPoll();
        if (batch != null) {
            networkBytes.release(batch.bytes);
        }
        return batch;
    }

    public @Nullable Request takeRequest() {
        return requests.relaxedPoll();
    }

    /** Refuses proposals and reads while {@code limit} requests wait; {@code Integer.MAX_VALUE} for no such limit. */
    void limitLoad(int limit) {
        if (loadLimit != limit) {
            loadLimit = limit;
        }
    }

    /** The total size of the queued frames, in bytes. */
    public long frameBytes() {
        return networkBytes.reservedBytes();
    }

    // ---- shutdown ---------------------------------------------------------------------------------------------------

    /** Fails all queued and later requests with {@code cause}, because the worker has stopped. */
    public void close(FlotillaException cause) {
        ended = cause;
        refuseRequests(cause);
        refuseControls(cause);
    }

    /**
     * Fails the queued requests. A request that is added concurrently is failed either here or by its caller, which
     * sees {@link #ended}.
     */
    private void refuseRequests(FlotillaException cause) {
        synchronized (requests) {
            while (!requests.isEmpty()) {
                Request request = requests.relaxedPoll();
                if (request != null) {
                    request.reject(cause);
                }
            }
        }
    }

    private void refuseControls(FlotillaException cause) {
        synchronized (controls) {
            while (!controls.isEmpty()) {
                Control control = controls.poll();
                if (control instanceof Control.Stop stop) {
                    stop.done().completeExceptionally(cause);
                } else if (control instanceof Control.Save save) {
                    save.durable().completeExceptionally(cause);
                } else if (control instanceof Control.SaveClocks save) {
                    save.durable().completeExceptionally(cause);
                } else if (control instanceof Control.Drain drain) {
                    drain.done().completeExceptionally(cause);
                } else if (control instanceof Control.Wait wait) {
                    wait.read().completeExceptionally(cause);
                } else if (control instanceof Control.Delete delete) {
                    delete.done().completeExceptionally(cause);
                }
            }
        }
    }
}
