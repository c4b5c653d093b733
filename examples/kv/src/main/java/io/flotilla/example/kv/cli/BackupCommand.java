package io.flotilla.example.kv.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.Gson;
import com.google.gson.JsonObject;
import io.flotilla.example.kv.api.AdminService;
import io.flotilla.example.kv.api.Deployment;
import io.flotilla.example.kv.store.BackupFile;
import io.flotilla.example.kv.store.KvPage;
import io.flotilla.statemachine.directory.ReplacementFile;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import me.tongfei.progressbar.ProgressBar;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "backup",
        description = {
            "Write all groups to one file, as they are at one point in time. It has every write that was acknowledged before.",
            "Writes wait while the groups are captured, for at most 2 s, and continue during the download."
        },
        footerHeading = "%nExample:%n",
        footer = "  flotilla-kv backup /backup/kv.fkvb")
final class BackupCommand extends ClusterAction {
    private static final int ATTEMPTS = 3;
    private static final long RETRY_PAUSE_MS = 1_000;

    /** With {@code --per-group}. The second attempt finds the new leader. */
    private static final int ATTEMPTS_PER_GROUP = 2;

    @Parameters(paramLabel = "FILE", description = "Replaced only if the backup succeeds.")
    Path file = Path.of("");

    @Option(
            names = "--per-group",
            description = "Capture the groups one after another, without a pause. The backup can then have a write"
                    + " without an earlier one to another key.")
    boolean perGroup;

    private long keys;

    /** Receives the pages of a group in order. */
    private interface PageSink {
        void accept(KvPage page) throws IOException;
    }

    @Override
    int run() throws IOException, InterruptedException {
        Path target = file.toAbsolutePath();
        Path directory = target.getParent();
        if (directory == null
                || !Files.isDirectory(directory)
                || (Files.exists(target) && !Files.isRegularFile(target))) {
            throw new CommandFailure(CommandFailure.USAGE, file + " must be a regular file in an existing directory");
        }
        Deployment source = cluster.result("GET", "/raft/members", Deployment.class);
        String checksum;
        long bytes;
        try (ReplacementFile partial = ReplacementFile.of(target);
                ProgressBar bar = progressBar("backup", source.groups())) {
            partial.path().toFile().deleteOnExit();
            FileChannel channel = partial.channel();
            checksum =
                    perGroup ? writeEachGroup(source, channel, directory, bar) : writeWithRetry(source, channel, bar);
            bytes = channel.size();
            partial.commit();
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
                        bytes,
                        "checksum",
                        checksum),
                "Wrote " + keys + " keys of " + source.groups() + " groups to " + file + " (" + formatSize(bytes)
                        + ").");
        return 0;
    }

    /** Returns the checksum. A node that fails during the download takes its part with it, so all is repeated. */
    private String writeWithRetry(Deployment source, FileChannel channel, ProgressBar bar)
            throws IOException, InterruptedException {
        for (int attempt = 1; ; attempt++) {
            try {
                return writeOnePointInTime(begin(source, channel), bar);
            } catch (CommandFailure e) {
                if (e.exitCode == CommandFailure.DENIED) {
                    throw e;
                }
                if (attempt == ATTEMPTS) {
                    throw new CommandFailure(
                            CommandFailure.UNAVAILABLE,
                            ATTEMPTS + " attempts to back up one point in time failed, so " + file + " is unchanged: "
                                    + e.getMessage()
                                    + ". With --per-group, a backup needs no pause, but is consistent only"
                                    + " within each group");
                }
            }
            Thread.sleep(RETRY_PAUSE_MS);
        }
    }

    private String writeOnePointInTime(BackupFile.Writer writer, ProgressBar bar) throws IOException {
        // Only one endpoint, because each request pauses the writes.
        JsonObject answer = Endpoints.envelope(cluster.send("POST", "/raft/backup", new byte[0], 1));
        bar.stepTo(0);
        for (AdminService.BackupView view :
                new Gson().fromJson(answer.get("result"), AdminService.BackupView[].class)) {
            writer.beginGroup(view.index());
            download(view, page -> write(page, writer));
            writer.endGroup();
            bar.step();
        }
        return writer.end();
    }

    private BackupFile.Writer begin(Deployment source, FileChannel channel) throws IOException {
        keys = 0;
        return new BackupFile.Writer(
                Channels.newOutputStream(channel.truncate(0)), source.deployment(), source.groups(), source.keyTags());
    }

    private void write(KvPage page, BackupFile.Writer writer) throws IOException {
        writer.write(page);
        keys += page.items().size();
    }

    /** Each group passes through a spool file, so that its download can restart if the source node fails. */
    private String writeEachGroup(Deployment source, FileChannel channel, Path directory, ProgressBar bar)
            throws IOException {
        BackupFile.Writer writer = begin(source, channel);
        try (FileChannel spool = FileChannel.open(
                Files.createTempFile(directory, ".backup-", ".group"),
                StandardOpenOption.READ,
                StandardOpenOption.WRITE,
                StandardOpenOption.DELETE_ON_CLOSE)) {
            for (int group = 0; group < source.groups(); group++) {
                writer.beginGroup(downloadWithRetry(group, spool));
                DataInputStream in = new DataInputStream(Channels.newInputStream(spool.position(0)));
                for (boolean more = true; more; ) {
                    KvPage page = KvPage.decode(in.readNBytes(in.readInt()));
                    write(page, writer);
                    more = page.more();
                }
                writer.endGroup();
                bar.step();
            }
        }
        return writer.end();
    }

    private long downloadWithRetry(int group, FileChannel spool) throws IOException {
        for (int attempt = 1; ; attempt++) {
            try {
                return download(group, spool);
            } catch (CommandFailure e) {
                if (e.exitCode == CommandFailure.DENIED) {
                    throw e;
                }
                if (attempt == ATTEMPTS_PER_GROUP) {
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
        download(view, page -> {
            byte[] bytes = page.encode();
            out.writeInt(bytes.length);
            out.write(bytes);
        });
        return view.index();
    }

    private void download(AdminService.BackupView view, PageSink pages) throws IOException {
        for (String after = ""; after != null; ) {
            // Try only one endpoint: the others would forward the request to the same node.
            byte[] bytes = cluster.send(
                            "GET",
                            Endpoints.target("/raft/backup", "host", view.host(), "id", view.id(), "after", after),
                            new byte[0],
                            1)
                    .body();
            KvPage page = KvPage.decode(bytes);
            pages.accept(page);
            after = page.more() ? new String(page.lastKey(), UTF_8) : null;
        }
    }
}
