package io.flotilla.example.kv.cluster;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.Routing;
import io.flotilla.example.kv.api.Failure;
import io.flotilla.example.kv.store.KvBatch;
import io.flotilla.example.kv.store.KvQuery;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Gives replicas that have started the current group time, from which reads compute {@code ttlMs}. Only a command
 * carries that time, so once a replica has caught up, this proposes one that changes nothing. Run it periodically, from
 * one thread at a time.
 */
public final class TimeRefresh implements Runnable {
    private static final int MAX_IN_FLIGHT = 256;
    private static final KvBatch NO_CHANGE =
            new KvBatch(List.of(new KvBatch.Op(KvBatch.Kind.GET, new byte[1])), KvBatch.ANY_REVISION, 0);

    private final NodeHost host;
    private final Set<Long> pending;
    private final Duration timeout;
    private final Set<Long> inFlight = ConcurrentHashMap.newKeySet();

    /** @param pending a thread-safe set of the groups that need the time; they are removed as they are served */
    public TimeRefresh(NodeHost host, Set<Long> pending, Duration timeout) {
        this.host = host;
        this.pending = pending;
        this.timeout = timeout;
    }

    @Override
    public void run() {
        for (long group : List.copyOf(pending)) {
            if (inFlight.size() < MAX_IN_FLIGHT
                    && host.reads().hasActiveVoter(group)
                    && host.leader(group).replicaId() != 0
                    && inFlight.add(group)) {
                pending.remove(group);
                refresh(group);
            }
        }
    }

    private void refresh(long group) {
        var unused = host.read(group, new KvQuery.Applied(), timeout)
                .thenCompose(caughtUp -> host.propose(group, NO_CHANGE.encode(), timeout, Routing.FORWARD))
                .whenComplete((result, failure) -> {
                    if (failure != null && !(Failure.unwrap(failure) instanceof FlotillaException.UnknownGroup)) {
                        pending.add(group);
                    }
                    inFlight.remove(group);
                });
    }
}
