package io.flotilla.server;

import io.flotilla.ClusterId;
import io.flotilla.FlotillaException;
import io.flotilla.internal.ClusterGuard;
import io.flotilla.placement.Placement;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Owns the {@link ServerRecord} of a running server, and decides which peers belong to its cluster. An id is durable
 * before any peer or client learns it. A server with groups that meets a later generation of its cluster serves
 * nothing until a recovery plan has reached that generation, unless it can tell that the generation runs on copied
 * directories. Thread safe.
 */
final class ServerIdentity implements ClusterGuard {
    private static final Logger LOG = LoggerFactory.getLogger(ServerIdentity.class);
    /** Several pauses between a peer's attempts to connect. */
    private static final long REPORT_NS = 30_000_000_000L;

    private static final int MAX_REFUSALS = 20;
    /** Without TLS, a peer can claim any name. */
    private static final int MAX_STRANGERS = 1_024;

    /** Part of the protocol: a server that only dials learns of the later generation from its refusal. */
    private static final String OUTDATED = "server %s has data from before the recovery to cluster %s;";

    private static final Pattern OUTDATED_REFUSAL = Pattern.compile(OUTDATED.formatted("(.+?)", "([0-9a-f-]+)"));

    /** Part of the protocol: it marks the refusal of a server that only passes the later generation on. */
    private static final String PASSED_ON = ". This refusal is passed on by a server that has met that cluster";

    private record Refusal(String text, long atNs) {}

    private final ServerSettings settings;
    /** By host id. Guarded by itself. */
    private final Map<String, Refusal> refusals = new TreeMap<>();

    /**
     * By host id: the time of the last refused handshake, in either direction, whose cause was not just an older
     * generation. Guarded by refusals.
     */
    private final Map<String, Long> strangers = new TreeMap<>();

    /** The last generation that a copy of this server's directory is known to have joined. */
    private volatile @Nullable ClusterId ofCopy;

    private volatile ServerRecord record;
    private volatile @Nullable ClusterId id;
    private volatile Runnable listener = () -> {};
    /** Restored replicas stay stopped until the initial members agree, so that they serve only under an id. */
    private volatile boolean awaitsAgreement;
    /** Replicas also stay stopped until each peer has had its chance to reveal a later generation. */
    private volatile boolean searching;
    /** The latest generation seen in a handshake, if it is later than this server's. It may not be persisted yet. */
    private volatile @Nullable ClusterId later;
    /** The text for {@link #later}, because the engine asks for it with each frame and each request. */
    private volatile @Nullable String failure;

    ServerIdentity(ServerSettings settings, ServerRecord record) {
        this.settings = settings;
        this.record = record;
        this.id = record.clusterId();
        this.awaitsAgreement = record.restore() != null && !record.joined() && record.cluster() == null;
        this.searching = record.cluster() != null;
        if (record.laterCluster() != null) {
            ClusterId met = ClusterId.parse(record.laterCluster());
            this.later = met;
            this.failure = describeOutdated(settings.id(), met);
        }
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

    boolean isSearching() {
        return searching;
    }

    void endSearch() {
        searching = false;
    }

    /** Stores the later generation, unless the record has it. Blocks, and throws if the disk fails. */
    void storeLaterCluster() {
        update(now -> {
            ClusterId met = later;
            return met == null ? now : now.withLaterCluster(met);
        });
    }

    /** Describes the servers that were refused lately. */
    List<String> refusals() {
        synchronized (refusals) {
            expireRefusals();
            return refusals.values().stream().map(Refusal::text).toList();
        }
    }

    /** Whether a recent handshake has shown that this host has the data of another cluster or recovery plan. */
    boolean isStranger(String hostId) {
        synchronized (refusals) {
            expireRefusals();
            return strangers.containsKey(hostId);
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
    public boolean isSurvivor(String hostId) {
        ServerRecord.StoredPlan plan = record.plan();
        return plan != null && plan.survivors().contains(hostId);
    }

    @Override
    public boolean mayStart(long groupId, long replicaId) {
        return later == null
                && !record.isSuperseded(groupId, replicaId)
                && (!(awaitsAgreement || searching) || groupId == Placement.METADATA_GROUP);
    }

    @Override
    public @Nullable String failure() {
        return failure;
    }

    @Override
    public void checkStore(long storeIncarnation) {
        record.requireStore(settings, storeIncarnation);
    }

    @Override
    public void onRefused(String hostId, String text, boolean ownGroups) {
        noteStranger(hostId, text);
        Matcher refusal = OUTDATED_REFUSAL.matcher(text);
        if (ownGroups && refusal.lookingAt() && refusal.group(1).equals(settings.id())) {
            // A direct refusal comes from a known address of a peer. A copy does not run there, so this server may
            // be the one that has returned from a volume snapshot.
            if (text.contains(PASSED_ON) && refusal.group(2).equals(String.valueOf(ofCopy))) {
                return;
            }
            try {
                meet(ClusterId.parse(refusal.group(2)));
            } catch (FlotillaException.InvalidRequest e) {
                return; // not an id, so the peer has meant something else
            }
            report(hostId, failure);
        }
    }

    /** Stops serving if {@code theirs} is a later generation, even if persisting that generation fails. */
    private void meet(ClusterId theirs) {
        synchronized (this) {
            ClusterId known = later != null ? later : id;
            if (known == null || !theirs.supersedes(known)) {
                return;
            }
            later = theirs;
            failure = describeOutdated(settings.id(), theirs);
        }
        listener.run();
        LOG.error("this server serves nothing: {}", failure);
        try {
            storeLaterCluster();
        } catch (FlotillaException e) {
            LOG.error("a restart would forget cluster {}, so storing it is retried: {}", theirs, e.getMessage());
        }
    }

    @Override
    public void setListener(Runnable onChange) {
        listener = onChange;
    }

    @Override
    public @Nullable String admit(Peer peer, boolean ownGroups) {
        if (settings.isIsolated()) {
            return "server " + settings.id() + " runs alone and accepts no peers, because its settings name no address;"
                    + " set its initial.members to itself first";
        }
        ClusterId theirs = peer.cluster();
        if (theirs != null && isCopy(peer, theirs)) {
            String refusal = "a server " + peer.hostId() + " of the recovered cluster " + theirs
                    + " is refused, because"
                    + " it seems to run on a copy of a directory of cluster " + id + "; stop the servers on copies, and"
                    + " restore a backup under a new deployment instead. If that recovery is the real one, stop server "
                    + settings.id();
            report("copy of " + peer.hostId(), refusal); // the original keeps its own entry, and stays a member
            return refusal;
        } else if (theirs != null && !ownGroups) {
            try {
                update(now -> follows(now, theirs) ? now.withCluster(theirs) : now);
            } catch (FlotillaException e) {
                return String.valueOf(e.getMessage());
            }
        } else if (theirs != null) {
            meet(theirs);
        }
        String refusal = refusalOf(peer);
        report(peer.hostId(), refusal);
        noteStranger(peer.hostId(), refusal);
        return refusal;
    }

    /**
     * Whether a peer's later generation runs on copies. After a forgotten step, no other instance of this server has
     * run, and no server runs twice. A connection may have broken unnoticed, so that sign is not remembered.
     */
    private boolean isCopy(Peer peer, ClusterId theirs) {
        ClusterId own = id;
        if (own == null || later != null || !theirs.supersedes(own)) {
            return false;
        }
        if (peer.hasMetCopy()) {
            ofCopy = theirs;
        }
        return theirs.equals(ofCopy) || (peer.runsTwice() && peer.hasGroups());
    }

    /** A directory without groups joins the first cluster that it reaches, and that cluster's later generations. */
    private static boolean follows(ServerRecord empty, ClusterId theirs) {
        ClusterId own = empty.clusterId();
        return own == null ? !empty.joined() && empty.restore() == null : theirs.supersedes(own);
    }

    private @Nullable String refusalOf(Peer peer) {
        ClusterId own = id;
        ClusterId theirs = peer.cluster();
        ClusterId met = later;
        if (met != null) {
            // The rest of the former majority may not reach the recovered servers, so it is told here.
            boolean alsoOutdated = theirs != null && peer.hasGroups() && met.supersedes(theirs);
            return alsoOutdated
                    ? describeOutdated(peer.hostId(), met) + PASSED_ON
                    : describeOutdated(settings.id(), met);
        } else if (own == null) {
            return theirs == null || isMemberWithoutId(peer, theirs) ? null : describeMissingId(settings.id(), theirs);
        } else if (own.generation() > 0 && !peer.guarded()) {
            return "server " + peer.hostId() + " cannot store the id of the recovered cluster " + own
                    + "; run it as a ClusterServer";
        } else if (theirs == null) {
            return !peer.hasGroups() || isMemberWithoutId(peer, own) ? null : describeMissingId(peer.hostId(), own);
        } else if (own.equals(theirs)) {
            return null;
        } else if (own.supersedes(theirs)) {
            return peer.hasGroups() ? describeOutdated(peer.hostId(), own) : null; // an empty one follows the answer
        } else if (theirs.supersedes(own)) {
            return describeOutdated(settings.id(), theirs);
        }
        String both =
                "server " + peer.hostId() + " belongs to cluster " + theirs + ", and " + settings.id() + " to " + own;
        return both
                + (own.base().equals(theirs.base())
                        ? ": they were recovered by different plans; stop all survivors, and inspect and recover them again"
                        : "; stop the one that is wrong, keep that directory, and start it with its own disk mounted");
    }

    /** Members learn the first id one after another: during an upgrade, or after a restore. */
    private static boolean isMemberWithoutId(Peer peer, ClusterId cluster) {
        return peer.knownStore() && cluster.generation() == 0;
    }

    private static String describeMissingId(String server, ClusterId cluster) {
        return "server " + server + " has data but no cluster id, and is no known member of cluster " + cluster
                + "; keep that directory, and mount its own disk";
    }

    private static String describeOutdated(String server, ClusterId recovered) {
        return OUTDATED.formatted(server, recovered) + " stop it, and run flotilla recover on it if the plan names"
                + " it. Otherwise keep its directory, which may have the last copy of a group: to use its data, stop"
                + " all servers, and inspect and recover them again with this one. flotilla status on the recovered"
                + " cluster says how to go on with this server";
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

    private void noteStranger(String hostId, @Nullable String refusal) {
        synchronized (refusals) {
            expireRefusals();
            strangers.remove(hostId);
            if (refusal != null && !OUTDATED_REFUSAL.matcher(refusal).lookingAt() && strangers.size() < MAX_STRANGERS) {
                strangers.put(hostId, System.nanoTime());
            }
        }
    }

    private void expireRefusals() {
        long nowNs = System.nanoTime();
        strangers.values().removeIf(atNs -> nowNs - atNs > REPORT_NS);
        refusals.values().removeIf(each -> nowNs - each.atNs > REPORT_NS);
    }
}
