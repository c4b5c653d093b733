package io.flotilla.engine;

import io.flotilla.config.EngineConfig;
import io.flotilla.engine.flow.PeerLinks;
import io.flotilla.engine.identity.AddressBook;
import io.flotilla.engine.identity.DestroyedGroups;
import io.flotilla.engine.identity.PeerIncarnations;
import io.flotilla.engine.identity.Peers;
import io.flotilla.engine.log.LogBudget;
import io.flotilla.engine.log.LogReader;
import io.flotilla.engine.log.LogWriter;
import io.flotilla.engine.log.StoreStall;
import io.flotilla.engine.routing.RoutingContext;
import io.flotilla.engine.runtime.HostThreads;
import io.flotilla.engine.runtime.InternalLimits;
import io.flotilla.engine.runtime.MemoryShares;
import io.flotilla.engine.runtime.StartWatch;
import io.flotilla.engine.snapshot.SnapshotResources;
import io.flotilla.engine.worker.GroupEvents;
import io.flotilla.engine.worker.Outbound;
import io.flotilla.replica.Completions;
import io.flotilla.replica.HostResources;
import io.flotilla.report.GroupLog;
import io.flotilla.request.LeaderCalls;
import io.flotilla.request.Measurements;
import io.flotilla.request.MessageLimits;
import io.flotilla.request.RequestMemory;
import io.flotilla.spi.Clock;
import io.flotilla.spi.RandomSource;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * The state and services shared by a host's step workers.
 *
 * @param memory the budget for requests in flight
 * @param periodicHostMessages sends periodic host-level messages to peers; called by one worker
 * @param awaitsStore whether a peer's messages are being dropped because the local log store has yet to record the
 *     peer's restart
 */
record EngineContext(
        EngineConfig config,
        InternalLimits limits,
        MessageLimits messageLimits,
        Clock clock,
        RandomSource random,
        PeerLinks links,
        LogWriter logWriter,
        LogReader logReader,
        HostThreads threads,
        StartWatch starts,
        SnapshotResources transfers,
        Completions completions,
        StoreStall storeStall,
        RequestMemory memory,
        LogBudget logBudget,
        PeerIncarnations incarnations,
        Consumer<Outbound> periodicHostMessages,
        Predicate<String> awaitsStore,
        GroupEvents events,
        AddressBook addresses,
        DestroyedGroups destroyed,
        Measurements metrics,
        GroupLog groupLog,
        AtomicReference<LeaderCalls> leaderCalls) {
    Peers peers() {
        return new Peers(incarnations, addresses, links.transport());
    }

    HostResources resources() {
        return new HostResources(
                incarnations.ownHostId(),
                logReader.store(),
                limits.maxPartBytes(),
                config.applyWithStep(),
                completions,
                () -> Objects.requireNonNull(leaderCalls.get()),
                transfers.storage().space(),
                memory.waitingRoom(),
                metrics,
                groupLog);
    }

    RoutingContext routing() {
        return new RoutingContext(
                peers(),
                destroyed,
                memory,
                events,
                messageLimits,
                limits.pacedRounds(),
                MemoryShares.waitingResponses(config));
    }
}
