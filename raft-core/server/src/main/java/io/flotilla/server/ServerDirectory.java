package io.flotilla.server;

import io.flotilla.FlotillaException;
import io.flotilla.ReplicaResolver;
import io.flotilla.StoppedHost;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.placement.Placement;
import io.flotilla.server.ServerRecord.Origin;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Checks a server's directory before its host opens, and completes what a restore or a recovery has left for then. */
final class ServerDirectory {
    private ServerDirectory() {}

    /**
     * Returns the directory's record; null for the directory of a bare host.
     *
     * @throws FlotillaException.BadDirectory if the server must not start on it
     */
    static @Nullable ServerRecord prepare(ServerSettings settings, NodeHostConfig config, ReplicaResolver resolver) {
        ServerRecord record = ServerRecord.read(settings);
        if (record == null) {
            return ServerRecord.hasLog(settings)
                    ? null
                    : ServerRecord.of(settings, Origin.NEW, null).write(settings);
        }
        ServerRecord.Restore restore = record.restore();
        if (record.origin() == Origin.RESTORING) {
            throw refusal(settings, "has an unfinished restore; repeat it");
        } else if (record.needsItsLog() && !ServerRecord.hasLog(settings)) {
            throw ServerRecord.lostLog(settings);
        }
        if (restore != null && !record.joined()) {
            requireSame(
                    settings,
                    "initial.members",
                    restore.members(),
                    List.copyOf(settings.founders().keySet()));
            requireSame(settings, "state.directory", restore.stateDirectory(), stateDirectoryOf(settings));
            try (StoppedHost host = StoppedHost.open(config)) {
                if (restore.store() != null
                        && restore.store() != host.parts().records().storeIncarnation()) {
                    throw ServerRecord.lostLog(settings);
                }
                // The restore has none of the application's classes, so it could not ask the resolver.
                host.parts()
                        .records()
                        .configure(host.plans().stream()
                                .filter(plan -> plan.groupId() != Placement.METADATA_GROUP)
                                .map(plan -> resolver.settings(GroupConfig.joining(plan.groupId())))
                                .toList());
                host.parts().records().markDestroyed(restore.destroyedGroups());
            }
        }
        if (record.recovery() == null) {
            return record;
        }
        try (StoppedHost host = StoppedHost.open(config)) {
            record.requireStore(settings, host.parts().records().storeIncarnation());
            // Read again under the lock, so that no newer plan is overwritten.
            ServerRecord current = Objects.requireNonNull(ServerRecord.read(settings));
            if (current.hasUnstartedPlan()) {
                RunningServers.find(
                                host,
                                Objects.requireNonNull(current.clusterId()),
                                Objects.requireNonNull(current.recovery()).survivors())
                        .requireNoneForStart(settings.id());
            }
            return LocalRecovery.repair(host, current, settings);
        }
    }

    /** Relative if it is within the server's directory, which may be mounted elsewhere after a restore. */
    static String stateDirectoryOf(ServerSettings settings) {
        Path state = settings.stateDirectory();
        return (state.startsWith(settings.directory()) ? settings.directory().relativize(state) : state).toString();
    }

    private static void requireSame(ServerSettings settings, String name, @Nullable Object restored, Object now) {
        if (restored != null && !restored.equals(now)) {
            throw refusal(
                    settings,
                    "was restored for " + name + " " + restored + ", but the server has " + now
                            + "; start it with the settings of the restore, or move its directories aside and restore again, with"
                            + " --env-prefix if variables override the file");
        }
    }

    private static FlotillaException refusal(ServerSettings settings, String problem) {
        return new FlotillaException.BadDirectory(
                Json.printable("directory " + settings.directory() + " " + problem), null);
    }
}
