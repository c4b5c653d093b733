package io.flotilla.server;

import io.flotilla.ClusterId;
import io.flotilla.FlotillaException;
import io.flotilla.RepairPlan;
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
        @Nullable Boolean initializing) {
    static final String NAME = "server.json";
    private static final int FORMAT = 1;
    /** Enough for the recovery of 100,000 replicas. */
    private static final int MAX_BYTES = 16 << 20;

    /** The same fields, after a recovery. Release 0.7 must refuse it, because it would join the former majority. */
    private static final int RECOVERED_FORMAT = 2;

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
     */
    record Recovery(
            Map<Long, LogEnd> repairs,
            Map<Long, LogEnd> discards,
            List<String> survivors,
            int metadataRepairs,
            @Nullable String lastRanAs) {
        Recovery {
            repairs = new TreeMap<>(repairs);
            discards = new TreeMap<>(discards);
            survivors = List.copyOf(survivors);
        }

        boolean isFinished() {
            return repairs.isEmpty() && discards.isEmpty() && survivors.isEmpty();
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
                    "cannot read " + file + ": " + e + "; check its permissions, or rejoin with an empty directory", e);
        }
        if (found.format != FORMAT && found.format != RECOVERED_FORMAT) {
            throw new FlotillaException.BadDirectory(
                    file + " has format " + found.format + ", not 1 or 2; use the release that wrote it", null);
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

    /** Whether a host has ever been opened in the directory. */
    static boolean hasLog(ServerSettings settings) {
        return Files.exists(settings.directory().resolve("log"));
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
                format, deployment, id, origin, true, restore, cluster, bootstrapStores, recovery, next);
    }

    @Nullable
    ClusterId clusterId() {
        return cluster == null ? null : ClusterId.parse(cluster);
    }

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
                initializing);
    }

    ServerRecord withBootstrapStores(BootstrapStores stores) {
        return new ServerRecord(
                format, deployment, id, origin, joined, restore, cluster, stores, recovery, initializing);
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
                initializing);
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
            SyncedFiles.createDirectories(settings.directory());
            SyncedFiles.write(settings.directory().resolve(NAME), Json.encodeForFile(this));
            return this;
        } catch (IOException e) {
            throw new FlotillaException.BadDirectory(
                    "cannot write to directory " + settings.directory() + ": " + e
                            + "; check its permissions and space",
                    e);
        }
    }
}
