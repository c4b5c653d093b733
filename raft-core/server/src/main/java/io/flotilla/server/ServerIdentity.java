package io.flotilla.server;

import io.flotilla.ClusterGuard;
import io.flotilla.ClusterId;
import io.flotilla.FlotillaException;
import io.flotilla.placement.Placement;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Owns the {@link ServerRecord} of a running server, and decides which peers belong to its cluster. An id is durable
 * before any peer or client learns it. Thread safe.
 */
final class ServerIdentity implements ClusterGuard {
    private static final Logger LOG = LoggerFactory.getLogger(ServerIdentity.class);
    /** Several pauses between a peer's attempts to connect. */
    private static final long REPORT_NS = 30_000_000_000L;

    private static final int MAX_REFUSALS = 20;

    private record Refusal(String text, long atNs) {}

    private final ServerSettings settings;
    /** By host id. Guarded by itself. */
    private final Map<String, Refusal> refusals = new TreeMap<>();

    private volatile ServerRecord record;
    private volatile @Nullable ClusterId id;
    private volatile Runnable listener = () -> {};
    /** Restored replicas stay stopped until the initial members agree, so that they serve only under an id. */
    private volatile boolean awaitsAgreement;

    ServerIdentity(ServerSettings settings, ServerRecord record) {
        this.settings = settings;
        this.record = record;
        this.id = record.clusterId();
        this.awaitsAgreement = record.restore() != null && !record.joined() && record.cluster() == null;
    }

    static ClusterId newId() {
        return new ClusterId(HexFormat.of().toHexDigits(new SecureRandom().nextLong()), 0, "");
    }

    ServerRecord record() {
        return record;
    }

    /** Changes the record durably. Blocks. */
    synchronized void update(UnaryOperator<ServerRecord> change) {
        ServerRecord next = change.apply(record);
        if (next.equals(record)) {
            return;
        }
        record = next.write(settings);
        if (!Objects.equals(id, next.clusterId())) {
            id = next.clusterId();
            LOG.info("server {} belongs to cluster {} of {}", settings.id(), id, settings.deployment());
            listener.run();
        }
    }

    /** Stores an id, unless there is one. */
    void adopt(ClusterId first) {
        update(now -> now.cluster() == null ? now.withCluster(first) : now);
    }

    boolean awaitsAgreement() {
        return awaitsAgreement;
    }

    void onAgreement() {
        awaitsAgreement = false;
    }

    /** Describes the servers that were refused lately. */
    List<String> refusals() {
        synchronized (refusals) {
            expireRefusals();
            return refusals.values().stream().map(Refusal::text).toList();
        }
    }

    @Override
    public @Nullable ClusterId id() {
        return id;
    }

    @Override
    public boolean isUnassigned() {
        return id == null && !record.joined();
    }

    @Override
    public boolean mayStart(long groupId, long replicaId) {
        return !record.isSuperseded(groupId, replicaId) && (!awaitsAgreement || groupId == Placement.METADATA_GROUP);
    }

    @Override
    public void setListener(Runnable onChange) {
        listener = onChange;
    }

    @Override
    public @Nullable String admit(Peer peer, boolean ownGroups) {
        ClusterId theirs = peer.cluster();
        if (theirs != null && !ownGroups) {
            try {
                update(now -> follows(now, theirs) ? now.withCluster(theirs) : now);
            } catch (FlotillaException e) {
                return String.valueOf(e.getMessage());
            }
        }
        String refusal = refusalOf(peer);
        report(peer.hostId(), refusal);
        return refusal;
    }

    /** A directory without groups joins the first cluster that it reaches, and that cluster's later generations. */
    private static boolean follows(ServerRecord empty, ClusterId theirs) {
        ClusterId own = empty.clusterId();
        return own == null ? !empty.joined() && empty.restore() == null : theirs.supersedes(own);
    }

    private @Nullable String refusalOf(Peer peer) {
        ClusterId own = id;
        ClusterId theirs = peer.cluster();
        if (own == null) {
            return theirs == null || isMemberWithoutId(peer, theirs) ? null : describeMissingId(settings.id(), theirs);
        } else if (own.generation() > 0 && !peer.guarded()) {
            return "server " + peer.hostId() + " cannot store the id of the recovered cluster " + own
                    + "; upgrade it to release 0.8";
        } else if (theirs == null) {
            return !peer.hasGroups() || isMemberWithoutId(peer, own) ? null : describeMissingId(peer.hostId(), own);
        } else if (own.equals(theirs)) {
            return null;
        } else if (own.supersedes(theirs)) {
            return peer.hasGroups() ? describeFenced(peer.hostId(), own) : null; // an empty one follows the answer
        } else if (theirs.supersedes(own)) {
            return describeFenced(settings.id(), theirs);
        }
        String both =
                "server " + peer.hostId() + " belongs to cluster " + theirs + ", and " + settings.id() + " to " + own;
        return both
                + (own.base().equals(theirs.base())
                        ? ": they were recovered by different plans; stop all survivors, and inspect and recover them again"
                        : "; stop the one that is wrong, and start it with its own disk, or with an empty directory");
    }

    /** Members learn the first id one after another: during an upgrade, or after a restore. */
    private static boolean isMemberWithoutId(Peer peer, ClusterId cluster) {
        return peer.knownStore() && cluster.generation() == 0;
    }

    private static String describeMissingId(String server, ClusterId cluster) {
        return "server " + server + " has data but no cluster id, and is no known member of cluster " + cluster
                + "; start it with an empty directory, or upgrade it if it is a member on release 0.7";
    }

    private static String describeFenced(String server, ClusterId recovered) {
        return "server " + server + " has data from before the recovery to cluster " + recovered
                + "; stop it, and run flotilla recover on it if the plan names it, or else give it an empty directory";
    }

    private void report(String hostId, @Nullable String refusal) {
        synchronized (refusals) {
            expireRefusals();
            Refusal before = refusals.remove(hostId);
            if (refusal != null && refusals.size() < MAX_REFUSALS) {
                String text = Json.printable(refusal);
                refusals.put(hostId, new Refusal(text, System.nanoTime()));
                if (before == null) {
                    LOG.warn("{}", text);
                }
            }
        }
    }

    private void expireRefusals() {
        long nowNs = System.nanoTime();
        refusals.values().removeIf(each -> nowNs - each.atNs > REPORT_NS);
    }
}
