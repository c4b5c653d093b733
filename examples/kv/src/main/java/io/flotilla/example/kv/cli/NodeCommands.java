package io.flotilla.example.kv.cli;

import com.google.gson.JsonObject;
import io.flotilla.cli.Table;
import io.flotilla.example.kv.api.ClusterStatus;
import io.flotilla.example.kv.api.Deployment;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import me.tongfei.progressbar.ProgressBar;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands that list, remove and drain nodes, and move leaders. */
final class NodeCommands {
    private NodeCommands() {}

    @Command(
            name = "members",
            description = "List the nodes.",
            footerHeading = "%nExample:%n",
            footer = "  flotilla-kv members --output=json")
    static final class Members extends ClusterAction {
        @Override
        int run() throws IOException {
            Deployment found = cluster.result("GET", "/raft/members", Deployment.class);
            Table table = new Table("NODE", "ADDRESS", "CONNECTED");
            found.hosts().forEach(host -> table.row(host.id(), host.address(), host.connected() ? "yes" : "no"));
            print(found, table);
            return 0;
        }
    }

    @Command(
            name = "remove",
            description = "Remove a node, and wait until it has no replicas. Then it can be stopped.",
            footerHeading = "%nExample:%n",
            footer = "  flotilla-kv remove n4")
    static final class Remove extends ClusterAction {
        private static final long POLL_MS = 500;

        @Parameters(paramLabel = "NODE")
        String node = "";

        @Option(
                names = "--wait",
                paramLabel = "DURATION",
                description = "How long to wait (default: 30m). The removal continues afterwards.")
        String wait = "30m";

        @Override
        int run() throws IOException, InterruptedException {
            Duration limit = duration("--wait", wait);
            long deadlineNs = System.nanoTime() + TimeUnit.NANOSECONDS.convert(limit);
            cluster.limitTotalTime(limit);
            try (ProgressBar bar = progressBar("remove " + node, replicas())) {
                String progress = requestRemoval();
                while (progress != null) {
                    if (System.nanoTime() - deadlineNs >= 0) {
                        throw new CommandFailure(
                                CommandFailure.FAILED, node + " is still leaving after " + wait + ": " + progress);
                    }
                    bar.setExtraMessage(Table.printable(progress));
                    Thread.sleep(POLL_MS);
                    try {
                        bar.stepTo(Math.max(0, bar.getMax() - replicas()));
                        progress = requestRemoval();
                    } catch (CommandFailure e) {
                        if (!e.isTemporary()) {
                            throw e;
                        }
                        // The removal was accepted, and continues.
                        if (System.nanoTime() - deadlineNs < 0) {
                            progress = "its progress is unknown: " + e.getMessage();
                        }
                    }
                }
                bar.stepTo(bar.getMax());
            }
            print(Map.of("removed", node), node + " was removed and can be stopped.");
            return 0;
        }

        /** Requests the removal, and returns its progress; null when it is done. */
        private @Nullable String requestRemoval() throws IOException {
            HttpResponse<byte[]> response =
                    cluster.send("DELETE", Endpoints.target("/raft/del", "host", node), new byte[0]);
            return response.statusCode() == 200
                    ? null
                    : Endpoints.envelope(response).get("msg").getAsString();
        }

        private int replicas() throws IOException {
            return cluster.result("GET", "/raft/status", ClusterStatus.class).nodes().stream()
                    .filter(each -> each.id().equals(node))
                    .mapToInt(ClusterStatus.Node::replicas)
                    .sum();
        }
    }

    @Command(
            name = "drain",
            description = "Move a node's leaderships away until it restarts.",
            footerHeading = "%nExample:%n",
            footer = {"  flotilla-kv drain n2", "  flotilla-kv drain --undo n2"})
    static final class Drain extends ClusterAction {
        @Parameters(paramLabel = "NODE")
        String node = "";

        @Option(names = "--undo", description = "Let it lead again.")
        boolean undo;

        @Override
        int run() throws IOException {
            JsonObject answer = Endpoints.envelope(
                    cluster.send("POST", Endpoints.target("/raft/drain", "host", node, "undo", undo), new byte[0]));
            String result = answer.get("result").getAsString();
            if (!result.equals("OK")) {
                throw new CommandFailure(
                        CommandFailure.FAILED,
                        node + " " + result + ": " + answer.get("msg").getAsString());
            }
            print(Map.of("node", node, "drained", !undo), node + (undo ? " can lead again." : " leads no group."));
            return 0;
        }
    }

    @Command(
            name = "transfer",
            description = "Make a node the leader of a group. Balancing may move it again.",
            footerHeading = "%nExample:%n",
            footer = "  flotilla-kv transfer 7 n2")
    static final class Transfer extends ClusterAction {
        @Parameters(index = "0", paramLabel = "GROUP")
        long group;

        @Parameters(index = "1", paramLabel = "NODE")
        String node = "";

        @Override
        int run() throws IOException {
            cluster.send("POST", Endpoints.target("/raft/transfer", "group", group, "host", node), new byte[0]);
            print(Map.of("group", group, "leader", node), node + " leads group " + group + ".");
            return 0;
        }
    }
}
