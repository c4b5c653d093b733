package io.flotilla.engine;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.engine.worker.WorkerEvent;
import io.flotilla.request.OutOfMemoryExit;
import io.flotilla.spi.AgentRunner;
import io.flotilla.spi.EngineAgent;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Disables a host when one of its engine threads has died, and answers the callers that would otherwise wait forever.
 * Thread safe.
 *
 * <p>The cause may be a full heap. So {@link #onFailure} only sets fields, and this agent does the rest, repeating each
 * step until it succeeds. It also polls for threads that ended without a report, as the transport's event loops can.
 */
final class ThreadWatch implements EngineAgent, AgentRunner.FailureListener {
    private static final Logger LOG = LoggerFactory.getLogger(ThreadWatch.class);
    private static final long POLL_NS = 500_000_000L;

    private final EngineContext context;
    private final List<StepWorker> workers;
    /** By worker number. Filled before this agent starts. */
    private final List<AgentRunner.Running> runs;
    /**
     * By worker number: whether it was told of the failure, and whether its callers were answered after its own death.
     */
    private final boolean[] fenced;

    private final boolean[] answered;
    /** Stands for the unknown cause of a thread's end. Created in advance, because the heap may be full then. */
    private final Throwable threadEnded = new IllegalStateException("its thread has ended");

    private volatile @Nullable EngineAgent failedAgent;
    private volatile @Nullable Throwable cause;
    private volatile @Nullable String description;
    private volatile AgentRunner.@Nullable Running running;
    private volatile boolean ownsThread;
    private boolean logged;

    ThreadWatch(EngineContext context, List<StepWorker> workers, List<AgentRunner.Running> runs) {
        this.context = context;
        this.workers = workers;
        this.runs = runs;
        this.fenced = new boolean[workers.size()];
        this.answered = new boolean[workers.size()];
        threadEnded.setStackTrace(new StackTraceElement[0]); // it would point to the start of the host
        OutOfMemoryExit.load();
    }

    /**
     * Gives the watch its own thread. Without one, as under a custom runner, the failing agent's thread does the work
     * once.
     */
    void start(AgentRunner threads) {
        ownsThread = true;
        running = threads.start(this, this);
    }

    /** Returns false if the watch may still be running. */
    boolean stop(long timeoutMs) {
        AgentRunner.Running handle = running;
        return handle == null || handle.stop(timeoutMs);
    }

    /** Allocates nothing before the host counts as failed. */
    @Override
    public void onFailure(EngineAgent agent, Throwable thrown) {
        OutOfMemoryExit.check(thrown);
        if (cause == null) {
            failedAgent = agent;
            cause = thrown;
        }
        if (agent instanceof StepWorker worker) {
            worker.onEnded();
        }
        AgentRunner.Running handle = running;
        if (handle != null) {
            handle.wake();
        } else if (!ownsThread) {
            disableHost();
        }
    }

    /** Why the host is disabled; null while all its threads run. */
    @Nullable
    String failure() {
        Throwable thrown = cause;
        String text = description;
        if (thrown == null || text != null) {
            return text;
        }
        try {
            text = "agent " + Objects.requireNonNull(failedAgent).roleName() + " died: " + thrown;
            description = text;
            return text;
        } catch (OutOfMemoryError e) {
            return "an engine thread died, and the heap is full";
        }
    }

    @Override
    public int doWork() {
        try {
            findEndedThreads();
            disableHost();
        } catch (Throwable e) {
            OutOfMemoryExit.check(e);
            // The heap may still be full, so even logging could fail. The next poll continues.
        }
        return 0;
    }

    private void findEndedThreads() {
        for (int i = 0; i < workers.size(); i++) {
            if (!workers.get(i).hasEnded() && runs.get(i).hasEnded()) {
                OutOfMemoryExit.exitIfEnabled();
                onFailure(workers.get(i), threadEnded);
            }
        }
        String network = cause == null ? context.links().transport().failure() : null;
        if (network != null) {
            OutOfMemoryExit.exitIfEnabled();
            description = network;
            cause = threadEnded;
        }
    }

    private synchronized void disableHost() {
        String text = failure();
        if (text == null) {
            return;
        }
        // The threads for user code complete the futures that fail below.
        context.threads().applyPool.restartDeadThreads();
        context.threads().callbackPool.restartDeadThreads();
        for (int i = 0; i < workers.size(); i++) {
            StepWorker worker = workers.get(i);
            if (worker.hasEnded() && !answered[i]) {
                worker.onCrash(text, new FlotillaException.Unavailable(Outcome.UNKNOWN, text, cause));
                answered[i] = true;
            } else if (!worker.hasEnded() && !fenced[i]) {
                worker.post(new WorkerEvent.Fenced(text));
                fenced[i] = true;
            }
        }
        if (!logged) {
            LOG.error("{}; all replicas on this host are disabled; restart it", text, cause);
            logged = true;
        }
    }

    @Override
    public long nextDeadlineNs() {
        return context.clock().nanoTime() + POLL_NS;
    }

    @Override
    public String roleName() {
        return "watch";
    }
}
