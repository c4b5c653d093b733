package io.flotilla.engine.log;

import io.flotilla.engine.worker.Inbox;
import io.flotilla.engine.worker.WorkerEvent;
import io.flotilla.model.EntryBlock;
import io.flotilla.model.Update;
import io.flotilla.replica.Replica;
import io.flotilla.spi.AgentRunner;
import io.flotilla.spi.EngineAgent;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbException;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.agrona.concurrent.ManyToOneConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/** Reads old entries for lagging followers and for replay. Has a dedicated thread, because page faults can block it. */
public final class LogReader implements EngineAgent {
    private record Task(Replica replica, Update.RangeWanted range, Inbox owner) {}

    private final LogDb store;
    /** Bounded: a replica has at most one question per member, and one of its own, under way. */
    private final ManyToOneConcurrentLinkedQueue<Task> inbox = new ManyToOneConcurrentLinkedQueue<>();

    private final AtomicLong submitted = new AtomicLong();
    private final AtomicLong answered = new AtomicLong();

    private AgentRunner.@Nullable Running running;

    public LogReader(LogDb store) {
        this.store = store;
    }

    public void runBy(AgentRunner.Running handle) {
        running = handle;
    }

    /** Asks for a range. By step workers. */
    public void submit(Replica replica, Update.RangeWanted range, Inbox owner) {
        submitted.incrementAndGet();
        inbox.add(new Task(replica, range, owner));
        AgentRunner.Running handle = running;
        if (handle != null) {
            handle.wake();
        }
    }

    /** The number of reads that have ended. Any thread. */
    long answered() {
        return answered.get();
    }

    /** The number of reads that were asked for. Any thread. */
    long submitted() {
        return submitted.get();
    }

    @Override
    public int doWork() {
        Task task = inbox.poll();
        if (task == null) {
            return 0;
        }
        Update.RangeWanted range = task.range;
        List<EntryBlock> blocks = List.of();
        String failure = null;
        try {
            blocks = store.read(task.replica.key(), range.low(), range.high(), range.maxBytes());
        } catch (LogDbException e) {
            failure = e.getMessage();
        }
        answered.incrementAndGet();
        task.owner.report(new WorkerEvent.Range(task.replica, range.member(), range.low(), blocks, failure));
        return 1;
    }

    @Override
    public String roleName() {
        return "log-reader";
    }
}
