package io.flotilla.host.consistency;

import io.flotilla.ConsistencyReport;
import io.flotilla.codec.RecordCodec;
import io.flotilla.codec.StoredRecord.QuarantineRecord;
import io.flotilla.engine.Engine;
import io.flotilla.engine.identity.RecordKeys;
import io.flotilla.engine.worker.Control;
import io.flotilla.host.calls.HostCallRouter;
import io.flotilla.host.calls.HostService;
import io.flotilla.host.calls.ServiceCodec;
import io.flotilla.host.replicas.LocalReplicas;
import io.flotilla.host.replicas.ReplicaCatalog;
import io.flotilla.model.Membership;
import io.flotilla.replica.Divergence;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.request.Futures;
import io.flotilla.spi.WriteBatch.RecordWrite;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells each replica that a consistency check has hashed whether it differs from the majority, which sets or clears its
 * {@link Divergence}. A host that misses its verdict, or does not know the call, keeps its mark as it is. Thread safe.
 */
public final class Verdicts {
    private static final Logger LOG = LoggerFactory.getLogger(Verdicts.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    /** Request: group id, replica id, the check's log index, and 1 if the replica differs. The answer is empty. */
    private static final HostService<Verdict, byte[]> SERVICE = new HostService<>(
            "flotilla.check.verdict",
            new ServiceCodec<>(
                    verdict -> ServiceCodec.longs(
                            verdict.groupId, verdict.replicaId, verdict.index, verdict.differs ? 1 : 0),
                    in -> new Verdict(in.getLong(), in.getLong(), in.getLong(), in.getLong() == 1)),
            ServiceCodec.BYTES);

    private record Verdict(long groupId, long replicaId, long index, boolean differs) {}

    private final Engine engine;
    private final ReplicaCatalog catalog;
    private final LocalReplicas replicas;
    private final HostCallRouter hosts;

    public Verdicts(Engine engine, ReplicaCatalog catalog, LocalReplicas replicas, HostCallRouter hosts) {
        this.engine = engine;
        this.catalog = catalog;
        this.replicas = replicas;
        this.hosts = hosts;
        hosts.register(SERVICE, this::accept);
    }

    /** Completes normally once each host has stored its verdict or has failed to. */
    CompletableFuture<?> announce(ConsistencyReport report, Membership membership) {
        List<CompletableFuture<byte[]>> calls = new ArrayList<>();
        // While the missing hashes could still make a majority, the check says nothing about any replica.
        if (report.hasMajority() || report.failures().isEmpty()) {
            List<String> minority = report.hasMajority() ? report.divergent() : List.of();
            membership.members().forEach((replicaId, member) -> {
                String host = member.hostId();
                if (report.hashes().containsKey(host)) {
                    Verdict verdict = new Verdict(report.groupId(), replicaId, report.index(), minority.contains(host));
                    calls.add(hosts.call(host, SERVICE, verdict, TIMEOUT));
                }
            });
        }
        return Futures.allSettled(calls);
    }

    private CompletableFuture<byte[]> accept(Verdict verdict) {
        ReplicaCatalog.Entry entry = catalog.get(verdict.groupId);
        if (entry == null || entry.key().replicaId() != verdict.replicaId) {
            return CompletableFuture.completedFuture(new byte[0]);
        }
        CompletableFuture<?> stored;
        synchronized (this) { // so that the last write has the last verdict
            if (!entry.divergence.onChecked(verdict.index, verdict.differs)) {
                return CompletableFuture.completedFuture(new byte[0]);
            }
            stored = engine.workers().saveRecord(verdict.groupId, recordWrite(verdict));
        }
        if (verdict.differs) {
            engine.groupLog().error(LOG, verdict.groupId, Divergence.describe(entry.key()));
        } else {
            engine.groupLog()
                    .info(
                            LOG,
                            verdict.groupId,
                            entry.key() + " no longer differs from a majority, and answers reads again");
        }
        ReplicaHandle handle = replicas.member(verdict.groupId);
        if (handle != null) {
            engine.workers().of(verdict.groupId).submit(new Control.LeadershipDeclined(handle));
        }
        return stored.thenApply(durable -> new byte[0]);
    }

    private static RecordWrite recordWrite(Verdict verdict) {
        String reason = "it differed at index " + verdict.index;
        return new RecordWrite(
                RecordKeys.differsKey(verdict.groupId),
                verdict.differs
                        ? RecordCodec.encode(new QuarantineRecord(verdict.groupId, verdict.replicaId, reason))
                        : null);
    }
}
