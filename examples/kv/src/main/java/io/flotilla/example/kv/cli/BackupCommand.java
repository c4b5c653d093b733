package io.flotilla.example.kv.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.example.kv.api.AdminService;
import io.flotilla.example.kv.api.Deployment;
import io.flotilla.example.kv.store.BackupFile;
import io.flotilla.example.kv.store.Directories;
import io.flotilla.example.kv.store.KvPage;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import me.tongfei.progressbar.ProgressBar;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "backup",
        description =
                "Write all groups to one file while writes continue. It has every write that was acknowledged before.",
        footerHeading = "%nExample:%n",
        footer = "  flotilla-kv backup /backup/kv.fkvb")
final class BackupCommand extends ClusterAction {
    /** The number of download attempts per group. The second attempt finds the new leader. */
    private static final int ATTEMPTS = 2;

    @Parameters(paramLabel = "FILE", description = "Replaced only if the backup succeeds.")
    Path file = Path.of("");

    private long keys;

    @Override
    int run() throws IOException {
        Path target = file.toAbsolutePath();
        Path directory = target.getParent();
        if (directory == null
                || !Files.isDirectory(directory)
                || (Files.exists(target) && !Files.isRegularFile(target))) {
            throw new CommandFailure(CommandFailure.USAGE, file + " must be a regular file in an existing directory");
        }
        Deployment source = cluster.result("GET", "/raft/members", Deployment.class);
        Path partial = Files.createTempFile(directory, ".backup-", ".partial");
        partial.toFile().deleteOnExit();
        String checksum;
        try {
            try (FileChannel channel = FileChannel.open(partial, StandardOpenOption.WRITE);
                    FileChannel spool = FileChannel.open(
                            Files.createTempFile(directory, ".backup-", ".group"),
                            StandardOpenOption.READ,
                            StandardOpenOption.WRITE,
                            StandardOpenOption.DELETE_ON_CLOSE);
                    ProgressBar bar = progressBar("backup", source.groups())) {
                BackupFile.Writer writer = new BackupFile.Writer(
                        Channels.newOutputStream(channel), source.deployment(), source.groups(), source.keyTags());
                for (int group = 0; group < source.groups(); group++) {
                    copy(group, spool, writer);
                    bar.step();
                }
                checksum = writer.end();
                channel.force(true);
            }
            Files.move(partial, target, StandardCopyOption.ATOMIC_MOVE);
        } finally {
            Files.deleteIfExists(partial);
        }
        Directories.sync(directory);
        print(
                Map.of(
                        "file",
                        file.toString(),
                        "groups",
                        source.groups(),
                        "keys",
                        keys,
                        "bytes",
                        Files.size(target),
                        "checksum",
                        checksum),
                "Wrote " + keys + " keys of " + source.groups() + " groups to " + file + " ("
                        + formatSize(Files.size(target)) + ").");
        return 0;
    }

    /**
     * Copies one group into the backup through the spool file, so that the download can restart if the source node
     * fails.
     */
    private void copy(int group, FileChannel spool, BackupFile.Writer writer) throws IOException {
        writer.beginGroup(downloadWithRetry(group, spool));
        DataInputStream in = new DataInputStream(Channels.newInputStream(spool.position(0)));
        for (boolean more = true; more; ) {
            KvPage page = KvPage.decode(in.readNBytes(in.readInt()));
            writer.write(page);
            keys += page.items().size();
            more = page.more();
        }
        writer.endGroup();
    }

    private long downloadWithRetry(int group, FileChannel spool) throws IOException {
        for (int attempt = 1; ; attempt++) {
            try {
                return download(group, spool);
            } catch (CommandFailure e) {
                if (e.exitCode == CommandFailure.DENIED) {
                    throw e;
                }
                if (attempt == ATTEMPTS) {
                    throw new CommandFailure(
                            CommandFailure.UNAVAILABLE,
                            "group " + group + " cannot be read, so " + file + " is unchanged: " + e.getMessage());
                }
            }
        }
    }

    /**
     * Replaces the content of the spool file with the group's pages, each prefixed with its length. Returns their log
     * index.
     */
    private long download(int group, FileChannel spool) throws IOException {
        AdminService.BackupView view =
                cluster.result("POST", Endpoints.target("/raft/backup", "group", group), AdminService.BackupView.class);
        DataOutputStream out = new DataOutputStream(Channels.newOutputStream(spool.truncate(0)));
        for (String after = ""; after != null; ) {
            // Try only one endpoint: the others would forward the request to the same node.
            byte[] bytes = cluster.send(
                            "GET",
                            Endpoints.target("/raft/backup", "host", view.host(), "id", view.id(), "after", after),
                            new byte[0],
                            1)
                    .body();
            out.writeInt(bytes.length);
            out.write(bytes);
            KvPage page = KvPage.decode(bytes);
            after = page.more() ? new String(page.lastKey(), UTF_8) : null;
        }
        return view.index();
    }
}
