package io.flotilla.host.recovery;

import io.flotilla.spi.AgentRunner;
import io.flotilla.spi.EngineAgent;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Runs the {@link FailedReplicas} and the {@link Rebuilds} of a host. Its thread starts at the first failure or
 * rebuild, so a healthy host has none. Thread safe.
 */
public final class ReplicaRecovery implements EngineAgent {
    private static final long FAILURE_TICK_NS = 500_000_000L;
    private static final long REBUILD_TICK_NS = 50_000_000L;

    public final FailedReplicas failed;
    public final Rebuilds rebuilds;

    private final RecoveryContext host;
    /** Guarded by {@code this}, as is {@link #closed}. */
    private AgentRunner.@Nullable Running running;

    private boolean closed;

    public ReplicaRecovery(RecoveryContext host, Map<String, byte[]> records) {
        this.host = host;
        CopyVerifier verifier = new CopyVerifier(host);
        this.failed = new FailedReplicas(host, verifier, this::wake);
        this.rebuilds = new Rebuilds(host, new RebuildGuard(host, verifier), failed, records, this::wake);
        host.replicas().setFailureListener(failed::watch);
        host.lifecycle().failures().setOpenFailureListener(failed::watch);
    }

    private synchronized void wake() {
        if (running != null) {
            running.wake();
        } else if (!closed) {
            running = host.engine().startAgent(this);
        }
    }

    @Override
    public int doWork() {
        failed.poll();
        rebuilds.poll();
        return 0;
    }

    @Override
    public long nextDeadlineNs() {
        if (rebuilds.isEmpty() && failed.isEmpty()) {
            return Long.MAX_VALUE;
        }
        return host.nowNs() + (rebuilds.isEmpty() ? FAILURE_TICK_NS : REBUILD_TICK_NS);
    }

    @Override
    public String roleName() {
        return "recovery";
    }

    /**
     * Stops the thread, and fails the calls that wait for a rebuild. Call after the host has begun to refuse requests.
     */
    public void close(long timeoutMs) {
        AgentRunner.Running agent;
        synchronized (this) {
            closed = true;
            agent = running;
        }
        if (agent != null) {
            agent.stop(timeoutMs);
        }
        rebuilds.poll();
    }
}
