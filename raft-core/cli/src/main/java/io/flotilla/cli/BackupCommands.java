package io.flotilla.cli;

import io.flotilla.ClusterClient;
import io.flotilla.server.Backup;
import io.flotilla.server.ClusterAdmin;
import io.flotilla.server.ServerSettings;
import io.flotilla.server.StoppedServer;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands that take, verify and restore backups. */
final class BackupCommands {
    private BackupCommands() {}

    private static String describe(Backup backup) {
        long system = backup.groups().stream()
                .filter(group -> Action.isSystem(group.id()))
                .count();
        return "backup " + backup.id() + " of " + backup.deployment() + " from " + backup.startedAt() + ": "
                + (backup.groups().size() - system) + (system == 0 ? " groups, " : " groups and the shard map, ")
                + Action.size(backup.bytes()) + ", required version "
                + backup.requiredVersion()
                + (Boolean.TRUE.equals(backup.pointInTime()) ? "; one point in time" : "")
                + (backup.isConsistentCut()
                        ? "; a consistent cut of all messages and events"
                        : system == 0
                                ? ""
                                : "; no consistent cut, so a restore can lose or repeat what a sink passes between keys");
    }

    @Command(name = "backup", description = "Copy all groups into a new directory, while the service runs.")
    static final class Take extends ClusterAction {
        @Parameters(paramLabel = "DIR")
        Path directory = Path.of("");

        @Option(
                names = "--allow-per-group",
                description = "Succeed even if the shards could not be cut at one point in time.")
        boolean allowsPerGroup;

        @Override
        int run(ClusterClient client) {
            ClusterAdmin admin = ClusterAdmin.of(client);
            Backup backup = admin.backup(directory, longTimeout(admin), allowsPerGroup, this::progress);
            print(backup, "Wrote " + describe(backup));
            return 0;
        }
    }

    @Command(name = "verify", description = "Read a backup, and compare it with its checksums.")
    static final class Verify extends Action {
        @Parameters(paramLabel = "DIR")
        Path directory = Path.of("");

        @Override
        public Integer call() {
            Backup backup = Backup.verify(directory, this::progress);
            print(backup, "Verified " + describe(backup));
            return 0;
        }
    }

    @Command(
            name = "restore",
            description = {
                "Fill the empty directory of a stopped server from a backup.",
                "Run it for every initial member of a cluster with a new deployment name, and then start them."
            })
    static final class Restore extends Action {
        @Parameters(paramLabel = "DIR")
        Path directory = Path.of("");

        @Mixin
        SettingsOptions options = new SettingsOptions();

        @Override
        public Integer call() {
            ServerSettings settings = options.loadStopped(this);
            Backup backup = StoppedServer.restore(settings, directory, this::progress);
            print(
                    backup,
                    "Restored the share of server " + settings.id() + " of " + describe(backup),
                    "Restore it on the other initial members too, and then start them all.");
            return 0;
        }
    }
}
