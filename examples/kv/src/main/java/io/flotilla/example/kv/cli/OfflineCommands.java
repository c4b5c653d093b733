package io.flotilla.example.kv.cli;

import io.flotilla.FlotillaException;
import io.flotilla.RepairPlan;
import io.flotilla.StoppedHost;
import io.flotilla.cli.Table;
import io.flotilla.example.kv.config.KvConfig;
import io.flotilla.example.kv.config.KvConfigReader;
import io.flotilla.example.kv.node.HostWiring;
import io.flotilla.example.kv.node.Readiness;
import io.flotilla.example.kv.store.BackupFile;
import io.flotilla.example.kv.store.KvStore;
import io.flotilla.example.kv.store.KvStoreException;
import io.flotilla.example.kv.store.KvView;
import io.flotilla.logdb.LmdbLogDb;
import io.flotilla.placement.Placement;
import java.io.IOException;
import java.io.InputStream;
import java.io.UTFDataFormatException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import me.tongfei.progressbar.ProgressBar;
import me.tongfei.progressbar.wrapped.ProgressBarWrappedInputStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands that examine or shrink the data directory of a stopped node. */
final class OfflineCommands {
    private OfflineCommands() {}

    /** A command that locks the data directory and opens the node's stores. A running node holds that lock. */
    abstract static class OnStoppedNode extends Action {
        abstract int run(KvConfig config, StoppedHost host, KvStore store, List<RepairPlan> groups) throws Exception;

        final int open(Path dataDir) throws Exception {
            KvConfig config = KvConfigReader.readForStoppedNode(dataDir);
            try (DirectoryOwner owner = new DirectoryOwner(dataDir);
                    StoppedHost host = openHost(config);
                    KvStore store = openStore(config, host)) {
                return run(config, host, store, host.plans());
            }
        }
    }

    @Command(
            name = "inspect",
            description = "Show what a stopped node stores.",
            footerHeading = "%nExample:%n",
            footer = "  flotilla-kv inspect --data.dir=/var/lib/flotilla-kv")
    static final class Inspect extends OnStoppedNode {
        @Option(names = "--data.dir", required = true, paramLabel = "DIR")
        Path dataDir = Path.of("");

        /** One replica. {@code appliedIndex} is the index of its last command. */
        record Replica(String group, long lastTerm, long lastIndex, long appliedIndex, List<String> members) {}

        @Override
        int run() throws Exception {
            return open(dataDir);
        }

        @Override
        int run(KvConfig config, StoppedHost host, KvStore store, List<RepairPlan> groups) throws KvStoreException {
            List<Replica> replicas = groups.stream()
                    .map(plan -> new Replica(
                            name(plan),
                            plan.lastTerm(),
                            plan.lastIndex(),
                            store.appliedIndex(plan.groupId()),
                            List.copyOf(plan.before().all().values())))
                    .toList();
            Table table = new Table("GROUP", "LAST TERM", "LAST INDEX", "APPLIED", "MEMBERS");
            replicas.forEach(each -> table.row(
                    each.group, each.lastTerm, each.lastIndex, each.appliedIndex, String.join(",", each.members)));
            KvStore.Usage state = store.usage();
            long logBytes = host.parts().logs().storeInfo().fileBytes();
            print(
                    Map.of(
                            "node",
                            config.hostId(),
                            "deployment",
                            config.deployment(),
                            "state",
                            state,
                            "logBytes",
                            logBytes,
                            "replicas",
                            replicas),
                    "Node " + config.hostId() + " of " + config.deployment() + ": state "
                            + formatSize(state.fileBytes()) + " (" + formatSize(state.liveBytes()) + " live), log "
                            + formatSize(logBytes) + "\n\n" + table);
            return 0;
        }
    }

    @Command(
            name = "verify",
            description = "Verify every checksum of a stopped node, or of a backup.",
            footerHeading = "%nExamples:%n",
            footer = {"  flotilla-kv verify --data.dir=/var/lib/flotilla-kv", "  flotilla-kv verify kv.fkvb"})
    static final class Verify extends OnStoppedNode {
        @Option(names = "--data.dir", paramLabel = "DIR")
        @Nullable
        Path dataDir;

        @Parameters(arity = "0..1", paramLabel = "BACKUP")
        @Nullable
        Path file;

        @Override
        int run() throws Exception {
            if (file != null) {
                BackupFile.Summary backup = verifyBackup(this, file);
                print(
                        backup,
                        file + " is intact: " + backup.keys() + " keys in " + backup.groups() + " groups of "
                                + backup.deployment() + ".");
                return 0;
            }
            if (dataDir == null) {
                throw new CommandFailure(CommandFailure.USAGE, "give --data.dir or a backup file");
            }
            return open(dataDir);
        }

        @Override
        int run(KvConfig config, StoppedHost host, KvStore store, List<RepairPlan> groups) {
            Map<String, String> damaged = new LinkedHashMap<>();
            try (ProgressBar bar = progressBar("verify", groups.size())) {
                for (RepairPlan plan : groups) {
                    try (KvView view = store.freeze(plan.groupId())) {
                        if (plan.groupId() == Placement.METADATA_GROUP) {
                            host.verify(plan.groupId());
                        } else {
                            host.verify(plan.groupId(), view.appliedIndex());
                        }
                        view.hash(() -> false);
                    } catch (KvStoreException | FlotillaException e) {
                        damaged.put(name(plan), String.valueOf(e.getMessage()));
                    }
                    bar.step();
                }
            }
            Table table = new Table("GROUP", "DAMAGE");
            damaged.forEach(table::row);
            print(
                    Map.of("replicas", groups.size(), "damaged", damaged),
                    damaged.isEmpty()
                            ? "All " + groups.size() + " replicas are intact."
                            : table + "\nIf " + Readiness.RUNS_ELSEWHERE + ", move the data directory aside,"
                                    + " and start the node with --join. Otherwise keep it: it may have the last copy of a group.");
            return damaged.isEmpty() ? 0 : CommandFailure.FAILED;
        }
    }

    @Command(
            name = "compact",
            description =
                    "Return the unused space of a stopped node. Needs room for a copy of its live data; safe to kill.",
            footerHeading = "%nExample:%n",
            footer = "  flotilla-kv compact --data.dir=/var/lib/flotilla-kv")
    static final class Compact extends Action {
        @Option(names = "--data.dir", required = true, paramLabel = "DIR")
        Path dataDir = Path.of("");

        @Override
        int run() throws Exception {
            KvConfig config = KvConfigReader.readForStoppedNode(dataDir);
            long before;
            try (DirectoryOwner owner = new DirectoryOwner(dataDir);
                    ProgressBar bar = progressBar("compact", 3)) {
                try (StoppedHost host = openHost(config)) {
                    before = bytes();
                    try (KvStore store = openStore(config, host)) {
                        host.plans().stream()
                                .map(RepairPlan::groupId)
                                .filter(group -> group < config.groups())
                                .forEach(group -> host.truncateLog(group, store.appliedIndex(group)));
                    }
                    bar.step();
                    KvStore.compact(config.stateDir());
                    bar.step();
                }
                LmdbLogDb.compact(config.dataDir().resolve("raft").resolve("log"));
                bar.step();
            }
            print(
                    Map.of("bytesBefore", before, "bytesAfter", bytes()),
                    "Compacted " + dataDir + " from " + formatSize(before) + " to " + formatSize(bytes()) + ".");
            return 0;
        }

        private long bytes() throws IOException {
            try (Stream<Path> tree = Files.walk(dataDir.toRealPath())) {
                return tree.filter(Files::isRegularFile)
                        .mapToLong(path -> path.toFile().length())
                        .sum();
            }
        }
    }

    /**
     * Opens the host only if its log store exists. Opening would create a missing store, and hide the loss from this
     * and later commands.
     */
    private static StoppedHost openHost(KvConfig config) {
        requireFile("log store", config.dataDir().resolve("raft").resolve("log"));
        return StoppedHost.open(HostWiring.host(config));
    }

    /**
     * Opens the key-value store. Its file may be missing only on a restored node that has never started, whose logs are
     * still in term 1.
     */
    private static KvStore openStore(KvConfig config, StoppedHost host) throws KvStoreException {
        if (host.plans().stream().anyMatch(plan -> plan.lastTerm() > 1)) {
            requireFile("state", config.stateDir());
        }
        return KvStore.open(config.stateDir(), config.identity());
    }

    private static void requireFile(String store, Path directory) {
        Path file = directory.resolve("data.mdb");
        if (file.toFile().length() == 0) {
            throw new CommandFailure(
                    CommandFailure.FAILED,
                    "the " + store + " file " + file + " is missing or empty; mount its disk. If that is lost, and "
                            + Readiness.RUNS_ELSEWHERE + ", move the data directory aside, and start"
                            + " the node with --join; otherwise restore a backup");
        }
    }

    static BackupFile.Summary verifyBackup(Action action, Path file) throws IOException {
        if (Files.isDirectory(file)) {
            throw new CommandFailure(
                    CommandFailure.USAGE,
                    file + " is a directory, not a backup; a node's directory goes into --data.dir");
        }
        if (Files.exists(file) && !Files.isRegularFile(file)) {
            throw new CommandFailure(
                    CommandFailure.USAGE,
                    file + " is a pipe or device, from which a backup cannot be read; save the backup to a file first");
        }
        try (ProgressBar bar = action.progressBar("verify", Files.size(file));
                InputStream in = new ProgressBarWrappedInputStream(Files.newInputStream(file), bar);
                BackupFile backup = new BackupFile(in)) {
            return backup.verify();
        } catch (KvStoreException | UTFDataFormatException e) {
            throw new CommandFailure(
                    CommandFailure.FAILED, file + " cannot be used: " + e.getMessage() + "; use another backup");
        }
    }

    private static String name(RepairPlan plan) {
        return plan.groupId() == Placement.METADATA_GROUP ? "metadata" : Long.toString(plan.groupId());
    }
}
