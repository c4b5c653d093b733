package io.flotilla.server;

import io.flotilla.ClusterId;
import io.flotilla.FlotillaException;
import io.flotilla.RepairPlan;
import io.flotilla.server.settings.TextFile;
import io.flotilla.statemachine.directory.Directories;
import io.flotilla.statemachine.directory.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The file {@code server.json} in a server's directory: whose it is, and how it began. It is lost with the disk, so a
 * request to bootstrap cannot be repeated by accident.
 *
 * @param joined whether the server has once been a member of a cluster whose first groups existed
 * @param restore set if the directory was restored from a backup
 * @param cluster the text of the {@link ClusterId}; null until the server has one
 * @param bootstrapStores set if this directory is one of those that bootstrap the cluster
 * @param recovery set while this server's part of a recovery plan is unfinished
 * @param initializing true from when an initial member of a new cluster has joined until its extensions are
 *     initialized; otherwise null, which is not stored
 * @param laterCluster the latest generation of its cluster that the server has seen in a handshake; null unless that is
 *     later than its own
 * @param store the incarnation of its log store; null until it has reached its cluster under release 0.9
 * @param contents by group: the extensions' last description of its data; null if there is none
 * @param plan null unless release 0.10 or later has applied the plan of {@code cluster} to this directory
 */
record ServerRecord(
        int format,
        String deployment,
        String id,
        Origin origin,
        boolean joined,
        @Nullable Restore restore,
        @Nullable String cluster,
        @Nullable BootstrapStores bootstrapStores,
        @Nullable Recovery recovery,
        @Nullable Boolean initializing,
        @Nullable String laterCluster,
        @Nullable Long store,
        @Nullable Map<Long, String> contents,
        @Nullable StoredPlan plan) {
    static final String NAME = "server.json";
    /** The suffix of a file that the server is replacing. */
    static final String TEMPORARY = ".tmp";

    static final String LOG_DIRECTORY = "log";
    private static final int FORMAT = 1;
    /** Enough for the recovery of 100,000 replicas, and for the record before it. */
    private static final int MAX_BYTES = 48 << 20;

    /** The same fields, after a recovery. Release 0.7 must refuse it, because it would join the former majority. */
    private static final int RECOVERED_FORMAT = 2;

    /** The format of a record with a {@code laterCluster}. Release 0.8 must refuse it, or would serve stale data. */
    private static final int SUPERSEDED_FORMAT = 3;

    /** The format while a plan has tombstones to change. Release 0.9 must refuse it, or would destroy kept groups. */
    private static final int TOMBSTONES_FORMAT = 4;

    enum Origin {
        NEW,
        /** New, and the operator has asked this initial member to bootstrap. */
        BOOTSTRAP,
        /** A bare host with the group registry has created it. */
        ADOPTED,
        /** A restore has begun and not finished. */
        RESTORING,
        RESTORED
    }

    /**
     * What a restore carries over, beside the groups, and the initial members among which it has divided them.
     *
     * @param stateDirectory relative if it is within the directory; null after a restore by release 0.7
     * @param store the incarnation of the log store that got the groups; null until then, and from release 0.7
     */
    record Restore(
            String backupId,
            List<String> members,
            int requiredVersion,
            List<Long> destroyedGroups,
            @Nullable String stateDirectory,
            @Nullable Long store) {
        boolean continues(@Nullable Restore earlier) {
            return earlier != null
                    && backupId.equals(earlier.backupId)
                    && members.equals(earlier.members)
                    && (earlier.stateDirectory == null || earlier.stateDirectory.equals(stateDirectory));
        }

        Restore into(long filledStore) {
            return new Restore(backupId, members, requiredVersion, destroyedGroups, stateDirectory, filledStore);
        }
    }

    /**
     * The log stores for which a cluster id was created. No other may bootstrap under that id, so initial members that
     * lose their disks cannot begin the cluster again.
     *
     * @param byServer store incarnations
     * @param requiredVersion the application version that the cluster requires from its start
     */
    record BootstrapStores(Map<String, Long> byServer, int requiredVersion) {}

    /**
     * What remains of this server's part of a {@link RecoveryPlan}.
     *
     * @param repairs by group: the replicas to repair before the host opens
     * @param discards by group: the replicas that stay stopped until their group answers, and are then deleted
     * @param survivors empty once the extensions know them
     * @param metadataRepairs the metadata group's repair count under the plan
     * @param lastRanAs the cluster id under which the server last ran; null once it has started under this plan
     * @param disabled the survivors that were disabled; null if there are none, and once it has started
     */
    record Recovery(
            Map<Long, LogEnd> repairs,
            Map<Long, LogEnd> discards,
            List<String> survivors,
            int metadataRepairs,
            @Nullable String lastRanAs,
            @Nullable List<String> disabled) {
        Recovery {
            repairs = new TreeMap<>(repairs);
            discards = new TreeMap<>(discards);
            survivors = List.copyOf(survivors);
        }

        /** The same plan once the server has started under it, with the work that is left. */
        Recovery started(Map<Long, LogEnd> restOfDiscards, List<String> unannounced) {
            return new Recovery(Map.of(), restOfDiscards, unannounced, metadataRepairs, null, null);
        }

        boolean isFinished() {
            return repairs.isEmpty() && discards.isEmpty() && survivors.isEmpty();
        }
    }

    /**
     * The parts of a plan that release 0.9 does not store.
     *
     * @param survivors all that the plan names. They stay for as long as the generation does
     * @param previous the record that a withdrawal restores; null once a start has begun to change the log store
     * @param tombstones the changes that the first start makes
     */
    record StoredPlan(List<String> survivors, @Nullable ServerRecord previous, Tombstones tombstones) {
        StoredPlan {
            survivors = List.copyOf(survivors);
            Objects.requireNonNull(tombstones, "tombstones");
        }
    }

    /**
     * How a server adopts the {@link KeptSide}'s set of groups.
     *
     * @param abandoned the groups that only another side has created. Each survivor records them as destroyed, so
     *     that the kept side cannot use their ids before the other side has started
     * @param revived the kept groups that only this server's side has destroyed
     * @param forgotten the groups that only its side has created and destroyed. The kept side may use their ids again
     */
    record Tombstones(List<Long> abandoned, List<Long> revived, List<Long> forgotten) {
        static final Tombstones NONE = new Tombstones(List.of(), List.of(), List.of());

        Tombstones {
            abandoned = List.copyOf(abandoned);
            revived = List.copyOf(revived);
            forgotten = List.copyOf(forgotten);
        }
    }

    /** A replica and its last entry, when a recovery was planned. */
    record LogEnd(long replicaId, long term, long index) {
        static LogEnd of(RepairPlan log) {
            return new LogEnd(log.replicaId(), log.lastTerm(), log.lastIndex());
        }
    }

    ServerRecord {
        Objects.requireNonNull(origin, "origin");
        cluster = cluster == null ? null : ClusterId.parse(cluster).toString();
        laterCluster =
                laterCluster == null ? null : ClusterId.parse(laterCluster).toString();
    }

    static ServerRecord of(ServerSettings settings, Origin origin, @Nullable Restore restore) {
        return new ServerRecord(
                FORMAT,
                settings.deployment(),
                settings.id(),
                origin,
                origin == Origin.ADOPTED,
                restore,
                null,
                null,
                null,
                null,
                null,
                null,
                null,
                null);
    }

    /**
     * Returns null if the directory has no record.
     *
     * @throws FlotillaException.BadDirectory if it cannot be read, or is that of another server
     */
    static @Nullable ServerRecord read(ServerSettings settings) {
        Path file = settings.directory().resolve(NAME);
        if (Files.notExists(file)) {
            return null;
        }
        ServerRecord found;
        try {
            found = Json.decode(TextFile.read(file, MAX_BYTES), ServerRecord.class);
        } catch (IOException | FlotillaException e) {
            throw new FlotillaException.BadDirectory(
                    "cannot read " + file + ": " + e
                            + "; check its owner, its permissions and its disk. If it is damaged, keep the directory, and move it"
                            + " aside only as flotilla status advises for this server",
                    e);
        }
        if (found.format < FORMAT || found.format > TOMBSTONES_FORMAT) {
            throw new FlotillaException.BadDirectory(
                    file + " has format " + found.format + ", not 1 to 4; use the release that wrote it", null);
        }
        if (!settings.deployment().equals(found.deployment) || !settings.id().equals(found.id)) {
            throw new FlotillaException.BadDirectory(
                    Json.printable("directory " + settings.directory() + " belongs to server " + found.id
                            + " of deployment " + found.deployment + ", not to " + settings.id() + " of "
                            + settings.deployment() + "; correct directory, id or deployment"),
                    null);
        }
        return found;
    }

    /** Whether a host has ever been opened in the directory. The mount point of an unmounted disk is empty. */
    static boolean hasLog(ServerSettings settings) {
        Path log = settings.directory().resolve(LOG_DIRECTORY);
        try {
            return !Directories.namesIn(log).isEmpty();
        } catch (IOException e) {
            throw new FlotillaException.BadDirectory(
                    "cannot read " + log + ": " + e + "; check its owner, its permissions and its disk", e);
        }
    }

    /** Whether groups may rely on this log store's votes and entries, so the server must not start with another. */
    boolean needsItsLog() {
        return joined || restore != null;
    }

    /** @throws FlotillaException.BadDirectory if the server has run on another log store, and needs that store */
    void requireStore(ServerSettings settings, long found) {
        if (needsItsLog() && store != null && store != found) {
            throw lostLog(settings);
        }
    }

    static FlotillaException lostLog(ServerSettings settings) {
        return new FlotillaException.BadDirectory(
                Json.printable("directory " + settings.directory() + " has a server's " + NAME + ", but not its log;"
                        + " mount the log's disk at " + settings.directory().resolve(LOG_DIRECTORY) + ". If that disk"
                        + " is lost, move the directory and the state directory aside only as flotilla status"
                        + " advises for this server"),
                null);
    }

    ServerRecord asJoined() {
        return withProgress((bootstrapStores != null && restore == null) ? true : null);
    }

    ServerRecord asInitialized() {
        return withProgress(null);
    }

    /** After a recovery, the cluster is no longer new. */
    boolean isInitializing() {
        return initializing != null && initializing && bootstrapStores != null;
    }

    private ServerRecord withProgress(@Nullable Boolean next) {
        return new ServerRecord(
                format,
                deployment,
                id,
                origin,
                true,
                restore,
                cluster,
                bootstrapStores,
                recovery,
                next,
                laterCluster,
                store,
                contents,
                plan);
    }

    @Nullable
    ClusterId clusterId() {
        return cluster == null ? null : ClusterId.parse(cluster);
    }

    /** Also clears the stored plan, and the later cluster, which {@code next} must have reached. */
    ServerRecord withCluster(ClusterId next) {
        int nextFormat = next.generation() == 0 ? FORMAT : RECOVERED_FORMAT;
        return new ServerRecord(
                nextFormat,
                deployment,
                id,
                origin,
                joined,
                restore,
                next.toString(),
                next.generation() == 0 ? bootstrapStores : null,
                recovery,
                initializing,
                null,
                store,
                contents,
                null);
    }

    ServerRecord withLaterCluster(ClusterId later) {
        return withFindings(SUPERSEDED_FORMAT, later.toString(), store, contents);
    }

    ServerRecord withStore(long incarnation) {
        return withFindings(format, laterCluster, incarnation, contents);
    }

    ServerRecord withContents(Map<Long, String> byGroup) {
        return withFindings(format, laterCluster, store, new TreeMap<>(byGroup));
    }

    private ServerRecord withFindings(
            int nextFormat, @Nullable String later, @Nullable Long incarnation, @Nullable Map<Long, String> byGroup) {
        return new ServerRecord(
                nextFormat,
                deployment,
                id,
                origin,
                joined,
                restore,
                cluster,
                bootstrapStores,
                recovery,
                initializing,
                later,
                incarnation,
                byGroup,
                plan);
    }

    ServerRecord withBootstrapStores(BootstrapStores stores) {
        return new ServerRecord(
                format,
                deployment,
                id,
                origin,
                joined,
                restore,
                cluster,
                stores,
                recovery,
                initializing,
                laterCluster,
                store,
                contents,
                plan);
    }

    ServerRecord withRecovery(Recovery rest) {
        return new ServerRecord(
                format,
                deployment,
                id,
                origin,
                joined,
                restore,
                cluster,
                bootstrapStores,
                rest.isFinished() ? null : rest,
                initializing,
                laterCluster,
                store,
                contents,
                plan);
    }

    /** Call after {@link #withCluster}. */
    ServerRecord withPlan(StoredPlan next) {
        int nextFormat = next.tombstones.equals(Tombstones.NONE) ? RECOVERED_FORMAT : TOMBSTONES_FORMAT;
        return new ServerRecord(
                nextFormat,
                deployment,
                id,
                origin,
                joined,
                restore,
                cluster,
                bootstrapStores,
                recovery,
                initializing,
                laterCluster,
                store,
                contents,
                next);
    }

    /** Whether the server has a plan, and has not started under it. */
    boolean hasUnstartedPlan() {
        return recovery != null && recovery.lastRanAs != null;
    }

    /** Returns the record as it was before any unstarted plan; null if that cannot be restored. */
    @Nullable
    ServerRecord beforePlan() {
        if (!hasUnstartedPlan()) {
            return this;
        }
        // Earlier releases overwrite the stopped copies, and the later generation that the server may have met.
        return plan == null ? null : plan.previous;
    }

    /** Whether a recovery has replaced this replica with another server's. */
    boolean isSuperseded(long groupId, long replicaId) {
        LogEnd loser = recovery == null ? null : recovery.discards.get(groupId);
        return loser != null && loser.replicaId == replicaId;
    }

    String backupId() {
        return restore == null ? "" : restore.backupId;
    }

    /** Stores the record durably, and returns it. */
    ServerRecord write(ServerSettings settings) {
        try {
            DurableFiles.createIfMissing(settings.directory());
            DurableFiles.write(settings.directory().resolve(NAME), TEMPORARY, Json.encodeForFile(this));
            return this;
        } catch (IOException e) {
            throw new FlotillaException.BadDirectory(
                    "cannot write to directory " + settings.directory() + ": " + e
                            + "; check its permissions and space",
                    e);
        }
    }
}
