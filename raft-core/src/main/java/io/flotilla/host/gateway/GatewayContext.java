package io.flotilla.host.gateway;

import io.flotilla.config.NodeHostConfig;
import io.flotilla.engine.HostNetwork;
import io.flotilla.engine.StepWorkers;
import io.flotilla.engine.runtime.HostThreads;
import io.flotilla.host.bootstrap.MissingGroups;
import io.flotilla.host.calls.GroupCalls;
import io.flotilla.host.calls.HostCallRouter;
import io.flotilla.host.calls.RequestIntake;
import io.flotilla.host.replicas.LocalReplicas;
import io.flotilla.host.subscription.HostSubscriptions;

/** The parts of a host that serve its clients. */
public record GatewayContext(
        NodeHostConfig config,
        HostNetwork network,
        HostThreads threads,
        StepWorkers workers,
        LocalReplicas replicas,
        RequestIntake requests,
        GroupCalls calls,
        HostCallRouter hostCalls,
        HostSubscriptions subscriptions,
        MissingGroups missingGroups) {}
