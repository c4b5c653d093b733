package io.flotilla.server;

import io.flotilla.ClusterId;
import io.flotilla.FlotillaException;
import io.flotilla.RepairPlan;
import io.flotilla.StoppedHost;
import io.flotilla.config.GroupConfig;
import io.flotilla.server.ServerRecord.Origin;
import io.flotilla.statemachine.directory.Directories;
import io.flotilla.statemachine.directory.DurableFiles;
import io.flotilla.statemachine.directory.LockFile;
import io.flotilla.statemachine.directory.OpenFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Works on the directory of a server that does not run. It needs none of the application's classes, and no network
 * unless {@link RecoveryOptions#dialsLost} is set. Every method blocks, and throws {@link
 * FlotillaException.BadDirectory} if the server runs, the directory is that of another server, or this process would
 * create files of another user than the server's.
 */
public final class StoppedServer {
    /** Keeps a second restore out, also before the first has opened the log. */
    private static final String RESTORE_LOCK = "restore.lock";

    private static final int RESTORE_DESCRIPTORS = 32;

    private StoppedServer() {}

    /** Opens the directory to inspect, repair or discard replicas. Refuses one in which no server has run. */
    public static StoppedHost open(ServerSettings settings) {
        DirectoryOwnership.require(settings);
        ServerRecord record = ServerRecord.read(settings);
        if (!ServerRecord.hasLog(settings)) {
            throw record != null && record.needsItsLog()
                    ? ServerRecord.lostLog(settings)
                    : new FlotillaException.BadDirectory(
                            "directory " + settings.directory()
                                    + " has no server's data; check the settings, and that its disk is mounted",
                            null);
        }
        StoppedHost host = StoppedHost.open(settings.hostConfig().build());
        try {
            if (record != null) {
                record.requireStore(settings, host.parts().records().storeIncarnation());
            }
            return host;
        } catch (RuntimeException e) {
            host.close();
            throw e;
        }
    }

    /** Describes the directory, and verifies all its logs and snapshots. */
    public static Inspection inspect(ServerSettings settings) {
        try (StoppedHost host = open(settings)) {
            return Inspection.of(host, settings, ServerRecord.read(settings));
        }
    }

    /**
     * Returns what {@link #recover} would do, or throws what it would throw, except that it returns a plan with {@link
     * RecoveryPlan.Step#UNDECIDED} groups. Changes nothing.
     */
    public static RecoveryPlan planRecovery(ServerSettings settings, Collection<Inspection> survivors) {
        return planRecovery(settings, survivors, RecoveryOptions.NONE);
    }

    /** As {@link #planRecovery(ServerSettings, Collection)}, with the operator's choices and checks. */
    public static RecoveryPlan planRecovery(
            ServerSettings settings, Collection<Inspection> survivors, RecoveryOptions options) {
        return planAndStore(settings, survivors, options, false);
    }

    /**
     * Continues a cluster that has permanently lost a quorum. Stop and {@linkplain #inspect inspect} all survivors,
     * call this on each with the same inspections, and start them. <b>The writes that only other servers have are
     * lost.</b>
     *
     * <p>It stores the plan in one atomic write, and the server's next start repairs the replicas. A repeated call does
     * nothing until then, and is refused afterwards. A plan from new inspections replaces an unfinished one. It also
     * lets a server serve again that was disabled, or has met a later generation of its cluster.
     *
     * <p>That start first dials the other servers, and fails while one of an earlier generation serves. Until it
     * succeeds, the plan can be {@linkplain #withdrawRecovery withdrawn}.
     *
     * @param survivors one for each server that has kept its data, in any order
     * @throws FlotillaException.InvalidRequest if an inspection is repeated or of another cluster, this server's is
     *     missing or outdated, no survivor has the metadata group or the servers' group, or a group is {@link
     *     RecoveryPlan.Step#UNDECIDED}. Nothing has changed then
     */
    public static RecoveryPlan recover(ServerSettings settings, Collection<Inspection> survivors) {
        return recover(settings, survivors, RecoveryOptions.NONE);
    }

    /**
     * As {@link #recover(ServerSettings, Collection)}, with the operator's choices and checks.
     *
     * @throws FlotillaException.InvalidRequest also if the plan is not the wanted one, a server to keep is no survivor,
     *     a server answers with its data but without this plan, or a server accepts a connection without answering
     */
    public static RecoveryPlan recover(
            ServerSettings settings, Collection<Inspection> survivors, RecoveryOptions options) {
        return planAndStore(settings, survivors, options, true);
    }

    private static RecoveryPlan planAndStore(
            ServerSettings settings, Collection<Inspection> survivors, RecoveryOptions options, boolean stores) {
        RecoveryPlan plan = RecoveryPlanner.plan(survivors, options.keep());
        RecoveryChecks checks = new RecoveryChecks(plan);
        checks.requireId(options.plan());
        try (StoppedHost host = open(settings)) {
            ServerRecord record = ServerRecord.read(settings);
            ClusterId next = ClusterId.parse(plan.cluster());
            Inspection own = record != null && checks.isStoredIn(record) ? null : Inspection.of(host, settings, record);
            if (own != null) {
                checks.requireCurrent(own, survivors);
            }
            if (options.dialsLost()) {
                RunningServers.find(
                                host,
                                next,
                                Stream.concat(plan.survivors().stream(), plan.lost().stream())
                                        .toList())
                        .requireNoneForPlan(plan, record != null && record.hasUnstartedPlan());
            }
            if (stores && own != null) {
                checks.requireDecided();
                ServerRecord before = Objects.requireNonNull(record);
                var tombstones = new KeptSide(survivors, options.keep())
                        .tombstonesOf(own, plan, host.parts().records().destroyedGroups());
                before.withCluster(next)
                        .withRecovery(RecoveryPlanner.partOf(plan, own, survivors))
                        .withPlan(new ServerRecord.StoredPlan(plan.survivors(), before.beforePlan(), tombstones))
                        .write(settings);
            }
            return plan;
        }
    }

    /**
     * Takes back the plan that {@link #recover} has stored, so that the server starts as it would have without any.
     * Call it on each survivor that has the plan. It uses no network.
     *
     * @return the {@link RecoveryPlan#cluster} of that plan; empty if the server has no plan that waits for a start
     * @throws FlotillaException.InvalidRequest if a start has begun to carry out the plan, or a release before 0.10 has
     *     stored it. Nothing has changed then
     */
    public static Optional<String> withdrawRecovery(ServerSettings settings) {
        try (StoppedHost host = open(settings)) {
            ServerRecord record = ServerRecord.read(settings);
            if (record == null || !record.hasUnstartedPlan()) {
                return Optional.empty();
            }
            ServerRecord before = record.beforePlan();
            if (before == null || LocalRecovery.hasChangedLogs(host, record)) {
                throw new FlotillaException.InvalidRequest(
                        "plan " + record.cluster() + " cannot be withdrawn from server "
                                + settings.id()
                                + ", because a start has begun to carry it out, or an earlier release has stored it"
                                + " without the state before it. If the cluster runs without this server, do as flotilla status"
                                + " advises for it. Otherwise stop all servers, and inspect and recover them again");
            }
            before.write(settings);
            return Optional.of(Objects.requireNonNull(record.cluster()));
        }
    }

    /**
     * Lets an initial member bootstrap a new cluster at its next start, as {@link ClusterAdmin#init} does for a running
     * one. The request is stored in the directory, so it does not outlive the disk.
     *
     * @throws FlotillaException.InvalidRequest unless this server has joined no cluster, and is the only initial member
     *     or one with {@code bootstrap = manual}
     */
    public static void bootstrap(ServerSettings settings) {
        boolean waits = settings.founders().size() == 1 || settings.bootstrap() == ServerSettings.BootstrapMode.MANUAL;
        if (!waits || !settings.founders().containsKey(settings.id())) {
            throw new FlotillaException.InvalidRequest(
                    "only a sole initial member, or one with bootstrap = manual, needs this, but server "
                            + settings.id() + " has initial.members "
                            + settings.initialMembers().keySet() + "; just start it");
        }
        DirectoryOwnership.require(settings);
        ServerRecord record = ServerRecord.read(settings);
        if (record == null
                ? ServerRecord.hasLog(settings)
                : record.joined() || record.restore() != null || record.cluster() != null) {
            throw new FlotillaException.InvalidRequest(
                    "directory " + settings.directory() + " already has a cluster's data; just start the server");
        }
        if (record != null && ServerRecord.hasLog(settings)) {
            open(settings).close(); // fails while the server runs
        }
        ServerRecord.of(settings, Origin.BOOTSTRAP, null).write(settings);
    }

    /**
     * Fills the directory of an initial member with its share of a backup. Call this on every initial member, with the
     * same backup and members, and then start them. Their number may differ from that of the old cluster.
     *
     * <p>The whole backup is verified before anything is written. The server does not start until the restore has
     * finished. After a crash, another call continues it.
     *
     * @param progress gets a line about once a second
     * @return the backup's manifest
     * @throws FlotillaException.BadSnapshot as {@link Backup#verify} does
     * @throws FlotillaException.InvalidRequest if the settings have the backup's deployment name, or the server is not
     *     an initial member
     * @throws FlotillaException.BadDirectory if the directory or the state directory has other data
     */
    public static Backup restore(ServerSettings settings, Path directory, Consumer<String> progress) {
        List<String> members = List.copyOf(settings.founders().keySet());
        if (!members.contains(settings.id())) {
            throw new FlotillaException.InvalidRequest("server " + settings.id() + " is not in initial.members "
                    + members + "; restore on those, and let this one join afterwards");
        }
        String shortage = OpenFiles.measure().shortage(RESTORE_DESCRIPTORS);
        if (!shortage.isEmpty()) {
            throw new FlotillaException.SnapshotFailed("cannot restore: " + shortage, null);
        }
        DirectoryOwnership.require(settings);
        readEarlierRestore(settings);
        Backup backup = Backup.verify(directory, progress);
        if (backup.deployment().equals(settings.deployment())) {
            throw new FlotillaException.InvalidRequest("the backup is of deployment " + settings.deployment()
                    + "; give the restored cluster a new name, so that no old server or client can reach it");
        }
        progress.accept("the backup is intact");
        try {
            DurableFiles.createIfMissing(settings.directory());
            try (LockFile lock = LockFile.tryLock(settings.directory().resolve(RESTORE_LOCK))) {
                if (lock == null) {
                    throw new FlotillaException.BadDirectory(
                            "another restore is writing to " + settings.directory() + "; wait for it", null);
                }
                fill(settings, members, backup, directory, progress);
            }
        } catch (IOException e) {
            throw new FlotillaException.BadDirectory(
                    "cannot write to directory " + settings.directory() + ": " + e
                            + "; check its permissions and space",
                    e);
        }
        return backup;
    }

    /** Returns null if the directories are empty, and throws if anything but a restore has filled them. */
    private static @Nullable ServerRecord readEarlierRestore(ServerSettings settings) {
        ServerRecord record = ServerRecord.read(settings);
        if (record == null || record.restore() == null) {
            requireEmpty(settings);
        }
        return record;
    }

    private static void fill(
            ServerSettings settings, List<String> members, Backup backup, Path directory, Consumer<String> progress)
            throws IOException {
        // A server or another restore may have used the directory during the verification, which can take hours.
        ServerRecord record = readEarlierRestore(settings);
        var restore = new ServerRecord.Restore(
                backup.id(),
                members,
                backup.requiredVersion(),
                backup.destroyedGroups(),
                ServerDirectory.stateDirectoryOf(settings),
                null);
        if (record != null && (!restore.continues(record.restore()) || record.joined())) {
            throw new FlotillaException.BadDirectory(
                    "directory " + settings.directory()
                            + " has a restore that has run, or is of another backup or other"
                            + " initial members, or for another state directory. A restore overwrites nothing; use another directory, or move this one aside",
                    null);
        }
        if (record == null || record.origin() == Origin.RESTORING) {
            ServerRecord.of(settings, Origin.RESTORING, restore).write(settings);
            DurableFiles.createIfMissing(settings.stateDirectory().resolve("imports"));
            try (StoppedHost host = StoppedHost.open(settings.hostConfig().build())) {
                importGroups(host, settings.id(), members, backup, directory, progress);
                ServerRecord.of(
                                settings,
                                Origin.RESTORED,
                                restore.into(host.parts().records().storeIncarnation()))
                        .write(settings);
            }
        }
    }

    /** Every server derives the same members for a group, from the manifest and the initial members alone. */
    private static void importGroups(
            StoppedHost host, String id, List<String> members, Backup backup, Path directory, Consumer<String> lines) {
        Set<Long> imported = host.plans().stream().map(RepairPlan::groupId).collect(Collectors.toSet());
        int replicas = Math.min(backup.replicas(), members.size());
        Map<Backup.Group, GroupConfig> own = new TreeMap<>((one, other) -> Long.compare(one.id(), other.id()));
        for (int i = 0; i < backup.groups().size(); i++) {
            Map<Long, String> founders = new TreeMap<>();
            for (long replica = 1; replica <= replicas; replica++) {
                founders.put(replica, members.get((int) ((i + replica - 1) % members.size())));
            }
            Backup.Group group = backup.groups().get(i);
            founders.forEach((replica, server) -> {
                if (server.equals(id) && !imported.contains(group.id())) {
                    own.put(group, GroupConfig.founding(group.id(), replica, founders));
                }
            });
        }
        host.parts()
                .imports()
                .requireRoom(own.keySet().stream()
                        .map(group -> directory.resolve(group.file()))
                        .toList());
        ProgressLines progress = new ProgressLines("imported", own.size(), lines);
        own.forEach((group, config) -> {
            host.importSnapshot(config, directory.resolve(group.file()));
            progress.add(1, group.bytes());
        });
    }

    private static void requireEmpty(ServerSettings settings) {
        Path log = settings.directory().resolve(ServerRecord.LOG_DIRECTORY);
        for (Path each : List.of(settings.directory(), settings.stateDirectory())) {
            List<String> names;
            try {
                names = new ArrayList<>(Directories.namesIn(each));
            } catch (IOException e) {
                throw new FlotillaException.BadDirectory("cannot read directory " + each + ": " + e, e);
            }
            names.removeIf(name -> name.equals(ServerRecord.NAME + ServerRecord.TEMPORARY)
                    || name.equals(RESTORE_LOCK)
                    || name.startsWith(DirectoryOwnership.PROBE_PREFIX)
                    || (each.resolve(name).equals(log) && !ServerRecord.hasLog(settings))
                    || each.resolve(name).equals(settings.stateDirectory()));
            if (!names.isEmpty()) {
                throw new FlotillaException.BadDirectory(
                        "directory " + each
                                + " is not empty, and a restore overwrites nothing; use another, or move it aside",
                        null);
            }
        }
    }
}
