package io.flotilla.server;

import io.flotilla.FlotillaException;
import io.flotilla.RepairPlan;
import io.flotilla.StoppedHost;
import io.flotilla.config.GroupConfig;
import io.flotilla.server.ServerRecord.Origin;
import io.flotilla.spi.LockFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Works on the directory of a server that does not run. It needs none of the application's classes, and no network.
 * Every method blocks, and throws {@link FlotillaException.BadDirectory} if the server runs or the directory is that of
 * another.
 *
 * @since 0.7
 */
public final class StoppedServer {
    /** Keeps a second restore out, also before the first has opened the log. */
    private static final String RESTORE_LOCK = "restore.lock";

    private StoppedServer() {}

    /** Opens the directory to inspect, repair or discard replicas. Refuses one in which no server has run. */
    public static StoppedHost open(ServerSettings settings) {
        ServerRecord.read(settings);
        if (!ServerRecord.hasLog(settings)) {
            throw new FlotillaException.BadDirectory(
                    "directory " + settings.directory() + " has no server's data; check the settings", null);
        }
        return StoppedHost.open(settings.hostConfig().build());
    }

    /**
     * Lets a sole initial member bootstrap a new cluster at its next start. It cannot tell that from the loss of its
     * disk by itself. The request is stored in the directory, so it does not outlive the disk.
     *
     * @throws FlotillaException.InvalidRequest unless this server is the only initial member, and has joined no cluster
     */
    public static void bootstrap(ServerSettings settings) {
        if (!settings.founders().keySet().equals(Set.of(settings.id()))) {
            throw new FlotillaException.InvalidRequest(
                    "only a sole initial member needs this, but server " + settings.id() + " has initial.members "
                            + settings.initialMembers().keySet() + "; just start it");
        }
        ServerRecord record = ServerRecord.read(settings);
        if (record == null ? ServerRecord.hasLog(settings) : record.joined() || record.restore() != null) {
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
        readEarlierRestore(settings);
        Backup backup = Backup.verify(directory, progress);
        if (backup.deployment().equals(settings.deployment())) {
            throw new FlotillaException.InvalidRequest("the backup is of deployment " + settings.deployment()
                    + "; give the restored cluster a new name, so that no old server or client can reach it");
        }
        progress.accept("the backup is intact");
        try {
            SyncedFiles.createDirectories(settings.directory());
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
            ServerSettings settings, List<String> members, Backup backup, Path directory, Consumer<String> progress) {
        // A server or another restore may have used the directory during the verification, which can take hours.
        ServerRecord record = readEarlierRestore(settings);
        var restore =
                new ServerRecord.Restore(backup.id(), members, backup.requiredVersion(), backup.destroyedGroups());
        if (record != null && (!restore.equals(record.restore()) || record.joined())) {
            throw new FlotillaException.BadDirectory(
                    "directory " + settings.directory()
                            + " has a restore that has run, or is of another backup or other"
                            + " initial members. A restore overwrites nothing; use an empty directory",
                    null);
        }
        if (record == null || record.origin() == Origin.RESTORING) {
            ServerRecord.of(settings, Origin.RESTORING, restore).write(settings);
            try (StoppedHost host = StoppedHost.open(settings.hostConfig().build())) {
                importGroups(host, settings.id(), members, backup, directory, progress);
                ServerRecord.of(settings, Origin.RESTORED, restore).write(settings);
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
        ProgressLines progress = new ProgressLines("imported", own.size(), lines);
        own.forEach((group, config) -> {
            host.importSnapshot(config, directory.resolve(group.file()));
            progress.add(1, group.bytes());
        });
    }

    private static void requireEmpty(ServerSettings settings) {
        for (Path each : List.of(settings.directory(), settings.stateDirectory())) {
            List<String> names;
            try {
                names = new ArrayList<>(SyncedFiles.namesIn(each));
            } catch (IOException e) {
                throw new FlotillaException.BadDirectory("cannot read directory " + each + ": " + e, e);
            }
            names.removeIf(name -> name.equals(ServerRecord.NAME + SyncedFiles.TEMPORARY)
                    || name.equals(RESTORE_LOCK)
                    || each.resolve(name).equals(settings.stateDirectory()));
            if (!names.isEmpty()) {
                throw new FlotillaException.BadDirectory(
                        "directory " + each + " is not empty, and a restore overwrites nothing; use an empty one",
                        null);
            }
        }
    }
}
