package io.flotilla.host.recovery;

import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.spi.AgentRunner;
import io.flotilla.spi.EngineAgent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs the {@link FailedReplicas}, {@link Rebuilds}, {@link LostReplicas} and {@link DeletedReplicas} of a host, and
 * repeats failed cleanups. Its thread starts at the first need, so a healthy host has none. Thread safe.
 */
public final class ReplicaRecovery implements EngineAgent {
    private static final long FAILURE_TICK_NS = 500_000_000L;
    private static final long REBUILD_TICK_NS = 50_000_000L;

    public final FailedReplicas failed;
    public final Rebuilds rebuilds;

    private final RecoveryContext host;
    private final MemberStates states;
    private final SilentPeers silentPeers;
    private final LostReplicas lost;
    private final DeletedReplicas deleted;
    private boolean asksPeers;
    private long askAtNs;
    /** Guarded by {@code this}, as is {@link #closed}. */
    private AgentRunner.@Nullable Running running;

    private boolean closed;

    public ReplicaRecovery(RecoveryContext host, Map<String, byte[]> records) {
        this.host = host;
        this.states = new MemberStates(host);
        this.silentPeers = new SilentPeers(host, states);
        AwaitedReplicas awaited = new AwaitedReplicas(host);
        this.lost = new LostReplicas(host, awaited, records);
        this.deleted = new DeletedReplicas(host, awaited, records, this::wake);
        this.askAtNs = host.nowNs();
        CopyVerifier verifier = new CopyVerifier(host);
        this.failed = new FailedReplicas(host, verifier, this::wake);
        this.rebuilds = new Rebuilds(host, new RebuildGuard(host, states, verifier), failed, records, this::wake);
        host.replicas().setFailureListener(failed::watch);
        host.lifecycle().failures().setOpenFailureListener(failed::watch);
    }

    /** Call once the host is assembled. */
    public void start() {
        host.lifecycle().cleanup.setFailureListener(this::wake);
        host.network().incarnations().setFormerStoreListener(this::wake);
        host.lifecycle().slots.setLossListener(deleted::onDeleted);
        if (lost.isRecorded() || !deleted.isEmpty()) {
            wake();
        }
    }

    /** See {@link io.flotilla.NodeHost#checkStop}. */
    public CompletableFuture<SortedMap<Long, String>> checkStop(Duration timeout) {
        return StopCheck.run(host, states, silentPeers, timeout);
    }

    /** Describes the replicas that are being rebuilt, were deleted, or were lost with a disk. */
    public List<Problem> missingReplicas() {
        List<Problem> problems = new ArrayList<>(rebuilds.withoutRole());
        Stream.ofNullable(lost.problem()).forEach(text -> problems.add(Problem.of(ProblemKind.REPLICAS_LOST, text)));
        Stream.ofNullable(deleted.problem(rebuilds.begunGroups())).forEach(problems::add);
        return problems;
    }

    private synchronized void wake() {
        if (running != null) {
            running.wake();
        } else if (!closed) {
            running = host.threads().startAgent(this);
        }
    }

    @Override
    public int doWork() {
        failed.poll();
        rebuilds.poll();
        deleted.poll();
        host.lifecycle().cleanup.retryFailed();
        if (!asksPeers || host.nowNs() - askAtNs >= 0) {
            askAtNs = host.nowNs() + FAILURE_TICK_NS;
            asksPeers = lost.poll();
        }
        return 0;
    }

    @Override
    public long nextDeadlineNs() {
        if (rebuilds.isEmpty()
                && failed.isEmpty()
                && deleted.isEmpty()
                && !asksPeers
                && !host.lifecycle().cleanup.hasFailures()) {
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
