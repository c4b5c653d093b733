package io.flotilla.example.kv.cli;

import static java.util.Objects.requireNonNullElse;

import io.flotilla.InitialData;
import io.flotilla.StoppedHost;
import io.flotilla.example.kv.api.KeyGroups;
import io.flotilla.example.kv.config.KvConfig;
import io.flotilla.example.kv.config.KvConfigException;
import io.flotilla.example.kv.config.KvConfigReader;
import io.flotilla.example.kv.config.NodeRecord;
import io.flotilla.example.kv.node.HostWiring;
import io.flotilla.example.kv.store.BackupFile;
import io.flotilla.example.kv.store.KvStoreException;
import io.flotilla.example.kv.store.Regrouping;
import io.flotilla.statemachine.StateMachineKind;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import me.tongfei.progressbar.ProgressBar;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "restore",
        description = {
            "Create the data directory of one node of a new cluster from a backup.",
            "Run it for every node in --members, with the same file, --members, --deployment, --groups and --key.tags. Other node settings are recorded too. Then start the nodes."
        },
        footerHeading = "%nExample:%n",
        footer = {
            "  flotilla-kv restore kv.fkvb --deployment=drill --host.id=r1 --data.dir=r1 \\",
            "    --members=r1=127.0.0.1:8001,r2=127.0.0.1:8011,r3=127.0.0.1:8021"
        })
final class RestoreCommand extends Action {
    @Parameters(paramLabel = "FILE")
    Path file = Path.of("");

    @Option(names = "--data.dir", required = true, paramLabel = "DIR", description = "Must be empty or absent.")
    Path dataDir = Path.of("");

    @Option(names = "--host.id", required = true, paramLabel = "ID")
    String hostId = "";

    @Option(
            names = "--members",
            required = true,
            paramLabel = "ID=HOST:PORT,...",
            description = "Raft addresses of the new cluster.")
    String members = "";

    @Option(
            names = "--deployment",
            required = true,
            paramLabel = "NAME",
            description = "A cluster name that was never used. It keeps old nodes out.")
    String deployment = "";

    @Option(
            names = "--groups",
            paramLabel = "N",
            description = "The new number of groups (default: that of the backup).")
    @Nullable
    Integer groups;

    @Option(
            names = "--key.tags",
            arity = "0..1",
            fallbackValue = "true",
            paramLabel = "true|false",
            description = "Whether keys with the same {tag} share a group (default: as in the backup).")
    @Nullable
    Boolean keyTags;

    @CommandLine.Unmatched
    List<String> settings = new ArrayList<>();

    @Override
    int run() throws IOException, KvConfigException {
        boolean existed = Files.exists(dataDir);
        if (existed && !entries().isEmpty()) {
            throw new CommandFailure(
                    CommandFailure.FAILED, "data.dir " + dataDir + " is not empty; restore into a new directory");
        }
        config(1, false); // reports invalid settings before the slow read of the backup
        BackupFile.Summary backup = OfflineCommands.verifyBackup(this, file);
        if (backup.deployment().equals(deployment)) {
            throw new CommandFailure(
                    CommandFailure.USAGE,
                    "the backup comes from \"" + deployment + "\"; give the new cluster another --deployment");
        }
        KvConfig config = config(backup.groups(), backup.keyTags());
        DirectoryOwner owner = new DirectoryOwner(dataDir);
        Path marker = Files.createFile(Files.createDirectories(dataDir).resolve(NodeRecord.RESTORING));
        try {
            importGroups(config, backup);

            NodeRecord.write(config, null);
            owner.close(); // before the marker is filled, so that a complete restore can always be opened
            Files.writeString(
                    marker,
                    "The keys are imported. Start the node, which deletes this file.\n",
                    StandardOpenOption.SYNC);
        } catch (IOException | RuntimeException e) {
            undo(existed);
            throw e;
        }
        print(
                Map.of("deployment", deployment, "node", hostId, "groups", config.groups(), "keys", backup.keys()),
                "Restored " + backup.keys() + " keys for node " + hostId + " of " + deployment
                        + ". Start it with: flotilla-kv --data.dir=" + dataDir);
        return 0;
    }

    private KvConfig config(int defaultGroups, boolean defaultTags) throws KvConfigException {
        List<String> arguments = new ArrayList<>(List.of(
                "--data.dir=" + dataDir,
                "--host.id=" + hostId,
                "--members=" + members,
                "--deployment=" + deployment,
                "--groups=" + requireNonNullElse(groups, defaultGroups),
                "--key.tags=" + requireNonNullElse(keyTags, defaultTags)));
        arguments.addAll(settings);
        return KvConfigReader.readForNewDirectory(arguments);
    }

    private void importGroups(KvConfig config, BackupFile.Summary summary) throws IOException {
        long index = summary.highestIndex() + 1;
        // The fingerprint includes the number of groups, so nodes that differ in it reject each other.
        long fingerprint = ((summary.keys() << Integer.SIZE) | HexFormat.fromHexDigitsToLong(summary.checksum()))
                ^ (config.groups() - summary.groups());
        KeyGroups target = config.keyGroups();
        boolean regroups = !target.equals(new KeyGroups(summary.groups(), summary.keyTags()));
        try (StoppedHost host = StoppedHost.open(HostWiring.host(config));
                InputStream in = Files.newInputStream(file);
                BackupFile backup = new BackupFile(in);
                Regrouping regrouping = new Regrouping(dataDir.resolve("restore.tmp"), target::groupOf);
                ProgressBar bar = progressBar("restore", config.groups())) {
            if (regroups) {
                backup.copyAll(regrouping);
            }
            for (long group : LongStream.range(0, config.groups()).toArray()) {
                InitialData data = new InitialData(StateMachineKind.ON_DISK, index, fingerprint, out -> {
                    try {
                        if (regroups) {
                            regrouping.copyGroup(group, out, index);
                        } else {
                            backup.copyGroup(out, index);
                        }
                    } catch (KvStoreException e) {
                        throw new IOException(e.getMessage(), e);
                    }
                });
                host.importState(HostWiring.group(config, group), data);
                bar.step();
            }
            if (!backup.checksum().equals(summary.checksum())) {
                throw new IOException(file + " was replaced during the restore");
            }
        } catch (KvStoreException e) {
            throw new IOException(file + " cannot be restored: " + e.getMessage(), e);
        }
    }

    /** Lists the data directory without lost+found, so that a new mount point counts as empty. */
    private List<Path> entries() throws IOException {
        try (Stream<Path> entries = Files.list(dataDir)) {
            return entries.filter(entry -> !entry.endsWith("lost+found")).toList();
        }
    }

    private void undo(boolean keepDirectory) throws IOException {
        for (Path entry : keepDirectory ? entries() : List.of(dataDir)) {
            try (Stream<Path> tree = Files.walk(entry)) {
                for (Path path : tree.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(path);
                }
            }
        }
    }
}
