package io.flotilla.engine.log;

import io.flotilla.engine.worker.Inbox;
import io.flotilla.engine.worker.LogMemory;
import io.flotilla.engine.worker.WorkerEvent;
import io.flotilla.model.EntryBlock;
import io.flotilla.model.internal.Update;
import io.flotilla.replica.Replica;
import io.flotilla.spi.AgentRunner;
import io.flotilla.spi.Clock;
import io.flotilla.spi.EngineAgent;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** Reads old entries for lagging followers and for replay. Has a dedicated thread, because page faults can block it. */
public final class LogReader implements EngineAgent {
    private record Task(Replica replica, Update.RangeWanted range, Inbox owner, LogMemory memory) {
        boolean isForStateMachine() {
            return range.member() == 0;
        }
    }

    private static final long RETRY_NS = 2_000_000L;

    private final LogDb store;
    private final Clock clock;
    /** Bounded, because a replica has at most one read in flight per member, and one for itself. */
    private final ConcurrentLinkedQueue<Task> inbox = new ConcurrentLinkedQueue<>();

    /**
     * The reads that wait for memory. A step worker has one FIFO queue for its state machines and one for members, so
     * that stuck apply threads do not hold up replication. The queue that was served last is at the end.
     */
    private final List<ArrayDeque<Task>> waiting = new ArrayList<>();

    private long retryAtNs = Long.MAX_VALUE;

    private final AtomicLong submitted = new AtomicLong();
    private final AtomicLong answered = new AtomicLong();

    private AgentRunner.@Nullable Running running;

    public LogReader(LogDb store, Clock clock) {
        this.clock = clock;
        this.store = store;
    }

    public LogDb store() {
        return store;
    }

    public void setAgentHandle(AgentRunner.Running handle) {
        running = handle;
    }

    /** Queues a read. Called by step workers. */
    public void submit(Replica replica, Update.RangeWanted range, Inbox owner, LogMemory memory) {
        submitted.incrementAndGet();
        inbox.add(new Task(replica, range, owner, memory));
        AgentRunner.Running handle = running;
        if (handle != null) {
            handle.wake();
        }
    }

    /** The number of completed reads. Thread safe. */
    long completedReads() {
        return answered.get();
    }

    /** The number of submitted reads. Thread safe. */
    long submittedReads() {
        return submitted.get();
    }

    @Override
    public int doWork() {
        for (Task task = inbox.poll(); task != null; task = inbox.poll()) {
            queueOf(task).add(task);
        }
        int count = 0;
        for (ArrayDeque<Task> queue : List.copyOf(waiting)) {
            Task next = queue.element();
            if (next.memory.tryStartRead(next.replica, next.isForStateMachine(), clock.nanoTime())) {
                read(queue.remove());
                count++;
                waiting.remove(queue);
                if (!queue.isEmpty()) {
                    waiting.add(queue);
                }
            }
        }
        retryAtNs = waiting.isEmpty() ? Long.MAX_VALUE : clock.nanoTime() + RETRY_NS;
        return count;
    }

    private ArrayDeque<Task> queueOf(Task task) {
        for (ArrayDeque<Task> queue : waiting) {
            Task first = queue.element();
            if (first.memory.equals(task.memory) && first.isForStateMachine() == task.isForStateMachine()) {
                return queue;
            }
        }
        ArrayDeque<Task> queue = new ArrayDeque<>();
        waiting.add(queue);
        return queue;
    }

    private void read(Task task) {
        Update.RangeWanted range = task.range;
        List<EntryBlock> blocks = List.of();
        String failure = null;
        try {
            blocks = store.read(task.replica.key(), range.low(), range.high(), range.maxBytes());
        } catch (LogDbException e) {
            failure = e.getMessage();
        }
        task.memory.onRead(blocks, clock.nanoTime());
        answered.incrementAndGet();
        task.owner.post(new WorkerEvent.Range(task.replica, range.member(), range.low(), blocks, failure));
    }

    @Override
    public long nextDeadlineNs() {
        return retryAtNs;
    }

    @Override
    public String roleName() {
        return "log-reader";
    }
}
