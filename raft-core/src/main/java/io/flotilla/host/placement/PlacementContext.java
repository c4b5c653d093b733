package io.flotilla.host.placement;

import io.flotilla.ReplicaResolver;
import io.flotilla.config.LeaderBalancing;
import io.flotilla.engine.EngineHealth;
import io.flotilla.engine.HostNetwork;
import io.flotilla.engine.StepWorkers;
import io.flotilla.engine.identity.DestroyedGroups;
import io.flotilla.engine.runtime.HostThreads;
import io.flotilla.host.HostGroups;
import io.flotilla.host.bootstrap.GroupCreator;
import io.flotilla.host.bootstrap.InactiveMembers;
import io.flotilla.host.calls.GroupCalls;
import io.flotilla.host.calls.HostCallRouter;
import io.flotilla.host.calls.RequestIntake;
import io.flotilla.host.recovery.FailedReplicas;
import io.flotilla.host.replicas.LocalReplicas;
import io.flotilla.host.replicas.ReplicaCatalog;
import io.flotilla.host.replicas.ReplicaLifecycle;
import io.flotilla.snapshot.HostSnapshots;
import org.jspecify.annotations.Nullable;

/**
 * The parts of a host that placement uses.
 *
 * @param leaderBalancing supplies the preferred hosts; the pace of transfers is in the placement configuration
 */
public record PlacementContext(
        HostNetwork network,
        HostThreads threads,
        EngineHealth health,
        StepWorkers workers,
        DestroyedGroups destroyedGroups,
        HostSnapshots snapshots,
        LocalReplicas replicas,
        ReplicaLifecycle lifecycle,
        RequestIntake requests,
        GroupCalls calls,
        HostCallRouter hostCalls,
        HostGroups groups,
        InactiveMembers inactiveMembers,
        FailedReplicas failedReplicas,
        ReplicaCatalog catalog,
        GroupCreator creator,
        @Nullable ReplicaResolver resolver,
        LeaderBalancing leaderBalancing) {}
