package io.flotilla.host;

import io.flotilla.engine.Engine;
import io.flotilla.engine.flow.PeerLinks;
import io.flotilla.engine.worker.Control;
import io.flotilla.host.replicas.LocalReplicas;
import io.flotilla.raft.Serving;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.replica.ServingState;
import io.flotilla.request.LeaderCalls;
import io.flotilla.request.Leadership;
import java.time.Duration;
import java.util.List;
import java.util.function.BiConsumer;

/** The {@link Leadership} of a host. */
record HostLeadership(Engine engine, LocalReplicas replicas) implements Leadership {
    @Override
    public void setCalls(LeaderCalls calls) {
        engine.setLeaderCalls(calls);
    }

    @Override
    public void watchProcesses(BiConsumer<String, Boolean> listener) {
        engine.network().links().watchProcesses(listener);
    }

    @Override
    public boolean isSilent(String hostId, Duration time) {
        return engine.network()
                .links()
                .isSilent(hostId, time.toNanos(), engine.network().clock().nanoTime());
    }

    @Override
    public boolean isSlow(String hostId) {
        return engine.network()
                .incarnations()
                .loads()
                .isSlow(hostId, engine.network().clock().nanoTime());
    }

    @Override
    public boolean isLate(Duration roundTrip) {
        PeerLinks links = engine.network().links();
        return roundTrip.toNanos() - links.medianRoundTripNs()
                > Serving.lagLimitNs(links.timings().electionTimeoutNs());
    }

    @Override
    public List<Long> groupsThatItCanLead() {
        return !engine.health().acceptsLeaders()
                ? List.of()
                : replicas.all().stream()
                        .filter(HostLeadership::canLead)
                        .map(handle -> handle.config().groupId())
                        .toList();
    }

    @Override
    public void setOutdated(long groupId, boolean outdated) {
        ReplicaHandle handle = replicas.get(groupId);
        if (handle != null && handle.setOutdated(outdated)) {
            engine.workers().of(groupId).submit(new Control.LeadershipDeclined(handle));
        }
    }

    @Override
    public void pauseCommands(long groupId, Duration limit) {
        ReplicaHandle handle = replicas.get(groupId);
        long nowNs = engine.network().clock().nanoTime();
        if (handle != null && !handle.areCommandsPaused(nowNs)) {
            handle.pauseCommandsUntil(nowNs + limit.toNanos());
        }
    }

    @Override
    public void resumeCommands(long groupId) {
        ReplicaHandle handle = replicas.get(groupId);
        if (handle != null) {
            handle.pauseCommandsUntil(Long.MIN_VALUE);
        }
    }

    private static boolean canLead(ReplicaHandle handle) {
        return handle.status().isActive()
                && !handle.isStuck()
                && !handle.isDamaged()
                && !handle.isDivergent()
                && (handle.serving() == ServingState.SERVING || handle.serving() == ServingState.LAGGING);
    }
}
