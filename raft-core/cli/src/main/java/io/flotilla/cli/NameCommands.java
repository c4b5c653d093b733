package io.flotilla.cli;

import static io.flotilla.cli.ShardCommands.await;

import io.flotilla.ClusterClient;
import io.flotilla.FlotillaException;
import io.flotilla.NamedGroups;
import io.flotilla.SnapshotInfo;
import io.flotilla.server.ClusterAdmin;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands for named groups. */
final class NameCommands {
    private NameCommands() {}

    private abstract static class OfName extends ClusterAction {
        @Parameters(index = "0", paramLabel = "NAME", description = "As names prints it; write other bytes as \\xNN.")
        String typedName = "";

        final String group() {
            return Bytes.unescapeName(typedName);
        }

        final String quoted() {
            return "\"" + Bytes.escapeName(group()) + "\"";
        }

        @Override
        boolean changesCluster() {
            return true;
        }

        final int printGroup(String what, long groupId) {
            print(new NamedGroups.Entry(group(), groupId), quoted() + " " + what + " group " + groupId + ".");
            return 0;
        }
    }

    @Command(name = "names", description = "List the named groups.")
    static final class ListNames extends ClusterAction {
        @Parameters(arity = "0..1", paramLabel = "PREFIX")
        String prefix = "";

        @Override
        int run(ClusterClient client) {
            List<NamedGroups.Entry> all = ClusterAdmin.of(client).names(Bytes.unescapeName(prefix), timeout());
            Table table = new Table("GROUP", "NAME");
            all.forEach(entry -> table.row(entry.groupId(), Bytes.escapeName(entry.name())));
            print(all, table);
            return 0;
        }
    }

    @Command(name = "create-group", description = "Give a name an empty group, unless it has one.")
    static final class Create extends OfName {
        @Override
        int run(ClusterClient client) {
            return printGroup("has", await(NamedGroups.of(client).create(group(), timeout())));
        }
    }

    @Command(name = "destroy-group", description = "Destroy the group of a name, with its data.")
    static final class Destroy extends OfName {
        @Option(names = "--id", paramLabel = "ID", description = "Destroy only this group of the name.")
        @Nullable
        Long id;

        @Option(names = "--without-quorum", description = "Do not wait for the group, because it has lost its quorum.")
        boolean withoutQuorum;

        @Option(names = "--force", description = "Go ahead. Without it, only the risk is shown.")
        boolean force;

        @Override
        int run(ClusterClient client) {
            NamedGroups names = NamedGroups.of(client);
            long groupId;
            try {
                groupId = id != null ? id : await(names.idOf(group(), timeout()));
            } catch (FlotillaException.UnknownGroup e) { // a lookup skips an unfinished creation or restore
                if (!force) {
                    throw e;
                }
                await(names.destroy(group(), timeout()));
                print(Map.of("name", group()), quoted() + " no longer has an unfinished group.");
                return 0;
            }
            if (!force) {
                return refuse(groupId, "all data of " + quoted() + " in group " + groupId + " would be lost");
            }
            await(
                    withoutQuorum
                            ? names.forceDestroy(group(), groupId, timeout())
                            : names.destroy(group(), groupId, timeout()));
            return printGroup("no longer has", groupId);
        }
    }

    @Command(name = "export-group", description = "Save the group of a name in a new file, while it runs.")
    static final class Export extends OfName {
        @Parameters(index = "1", paramLabel = "FILE")
        Path file = Path.of("");

        @Option(names = "--force", description = "Replace the file if it exists.")
        boolean force;

        @Override
        boolean changesCluster() {
            return false;
        }

        @Override
        int run(ClusterClient client) {
            if (Files.exists(file) && !force) {
                return refuse(file.toString(), file + " exists, and would be replaced");
            }
            SnapshotInfo saved =
                    await(NamedGroups.of(client).export(group(), file, longTimeout(ClusterAdmin.of(client))));
            print(
                    Map.of("name", group(), "groupId", saved.groupId(), "index", saved.index(), "bytes", saved.bytes()),
                    "Wrote " + size(saved.bytes()) + " of " + quoted() + " to " + file + ".");
            return 0;
        }
    }

    @Command(
            name = "restore-group",
            description = "Give a name a group with the state of an export, or of a backup's file.")
    static final class Import extends OfName {
        @Parameters(index = "1", paramLabel = "FILE")
        Path file = Path.of("");

        @Option(
                names = "--replace",
                paramLabel = "ID",
                description = "Replace this group of the name. Otherwise the name must be free.")
        @Nullable
        Long replaced;

        @Option(names = "--force", description = "Go ahead with --replace. Without it, only the risk is shown.")
        boolean force;

        @Override
        int run(ClusterClient client) {
            if (replaced != null && !force) {
                return refuse(replaced, "the writes to " + quoted() + " since " + file + " was saved would be lost");
            }
            NamedGroups names = NamedGroups.of(client);
            Duration timeout = longTimeout(ClusterAdmin.of(client));
            long before = presentId(names, timeout);
            long groupId = await(
                    replaced == null
                            ? names.restore(group(), file, timeout)
                            : names.replace(group(), replaced, file, timeout));
            if (groupId != before) {
                return printGroup("has the restored", groupId);
            }
            print(
                    new NamedGroups.Entry(group(), groupId),
                    quoted() + " is already restored; later writes are kept. To discard them, use --replace=" + groupId
                            + " --force.");
            return 0;
        }

        /** Returns 0 for a free name. */
        private long presentId(NamedGroups names, Duration timeout) {
            try {
                return await(names.idOf(group(), timeout));
            } catch (FlotillaException.UnknownGroup e) {
                return 0;
            }
        }
    }
}
