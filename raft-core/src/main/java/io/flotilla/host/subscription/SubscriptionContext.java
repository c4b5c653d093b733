package io.flotilla.host.subscription;

import io.flotilla.Groups;
import io.flotilla.engine.runtime.TaskLoop;
import io.flotilla.host.calls.GroupCalls;
import io.flotilla.host.calls.HostCallRouter;
import io.flotilla.host.calls.RequestIntake;
import io.flotilla.host.replicas.LocalReplicas;

/** The parts of a host that its subscriptions share. */
record SubscriptionContext(
        String hostId,
        LocalReplicas replicas,
        RequestIntake requests,
        GroupCalls calls,
        HostCallRouter hostCalls,
        Groups groups,
        TaskLoop loop,
        LogServer server,
        FetchBudget budget,
        SubscriberThreads threads) {}
