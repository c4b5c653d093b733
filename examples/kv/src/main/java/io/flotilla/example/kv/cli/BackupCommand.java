package io.flotilla.example.kv.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.example.kv.api.AdminService;
import io.flotilla.example.kv.api.Deployment;
import io.flotilla.example.kv.store.BackupFile;
import io.flotilla.example.kv.store.KvPage;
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
                    ProgressBar bar = progress("backup", source.groups())) {
                BackupFile.Writer writer =
                        new BackupFile.Writer(Channels.newOutputStream(channel), source.deployment(), source.groups());
                for (int group = 0; group < source.groups(); group++) {
                    copy(group, writer);
                    bar.step();
                }
                checksum = writer.end();
                channel.force(true);
            }
            Files.move(partial, target, StandardCopyOption.ATOMIC_MOVE);
        } finally {
            Files.deleteIfExists(partial);
        }
        try (FileChannel names = FileChannel.open(directory, StandardOpenOption.READ)) {
            names.force(true);
        }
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
                "Wrote " + keys + " keys of " + source.groups() + " groups to " + file + " (" + size(Files.size(target))
                        + ").");
        return 0;
    }

    private void copy(int group, BackupFile.Writer writer) throws IOException {
        try {
            AdminService.BackupView view = cluster.result(
                    "POST", Endpoints.target("/raft/backup", "group", group), AdminService.BackupView.class);
            writer.beginGroup(view.index());
            for (String after = ""; after != null; ) {
                KvPage page = KvPage.decode(cluster.send(
                                "GET",
                                Endpoints.target("/raft/backup", "host", view.host(), "id", view.id(), "after", after),
                                new byte[0])
                        .body());
                writer.write(page);
                keys += page.items().size();
                after = page.more() ? new String(page.lastKey(), UTF_8) : null;
            }
            writer.endGroup();
        } catch (CommandFailure e) {
            throw e.exitCode == CommandFailure.DENIED
                    ? e
                    : new CommandFailure(
                            CommandFailure.UNAVAILABLE,
                            "group " + group + " cannot be read, so " + file + " is unchanged: " + e.getMessage());
        }
    }
}
