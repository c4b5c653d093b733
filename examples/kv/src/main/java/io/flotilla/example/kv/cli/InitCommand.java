package io.flotilla.example.kv.cli;

import io.flotilla.example.kv.api.ClusterStatus;
import io.flotilla.example.kv.api.SeedInfo;
import java.io.IOException;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "init",
        description = {
            "Let empty nodes beyond loopback form a new cluster, and wait until it is ready. Run it once, and never at each start.",
            "Give it any seed, or all nodes of --members. It changes nothing if they have a cluster."
        },
        footerHeading = "%nExample:%n",
        footer = "  flotilla-kv init --endpoints=10.0.0.1:7002,10.0.0.2:7002,10.0.0.3:7002")
final class InitCommand extends ClusterAction {
    private static final long POLL_MS = 200;

    @Option(names = "--wait", paramLabel = "DURATION", description = "How long to wait for the nodes (default: 2m).")
    String wait = "2m";

    private long deadlineNs;

    private interface Request<T> {
        T send() throws IOException;
    }

    @Override
    int run() throws IOException, InterruptedException {
        deadlineNs = System.nanoTime() + TimeUnit.NANOSECONDS.convert(duration("--wait", wait));
        Map<Endpoints, SeedInfo> nodes = new LinkedHashMap<>();
        for (Endpoints node : cluster.each()) {
            nodes.put(node, seedInfo(node));
        }
        List<Endpoints> targets = targets(nodes);
        for (Endpoints target : targets) {
            retry(() -> target.result("POST", "/raft/init"));
        }
        if (!targets.isEmpty()) {
            awaitReady();
        }
        print(
                Map.of("formed", !targets.isEmpty()),
                targets.isEmpty() ? "The cluster exists; nothing was changed." : "The new cluster is ready.");
        return 0;
    }

    /** One seed decides for all. Initial members do not know each other's HTTP addresses, so each needs a request. */
    private List<Endpoints> targets(Map<Endpoints, SeedInfo> nodes) throws IOException, InterruptedException {
        List<Endpoints> members = nodes.entrySet().stream()
                .filter(node ->
                        !node.getValue().member() && node.getValue().token().isEmpty())
                .map(Map.Entry::getKey)
                .toList();
        if (members.isEmpty()) {
            return nodes.values().stream().anyMatch(SeedInfo::member) ? List.of() : List.of(cluster);
        }
        for (Map.Entry<Endpoints, SeedInfo> node : nodes.entrySet()) {
            if (!node.getValue().member()) {
                requireSameNewCluster(node.getKey(), node.getValue(), nodes);
            }
        }
        return members;
    }

    /** An interrupted init has started some initial members. They commit nothing until all have started. */
    private void requireSameNewCluster(Endpoints endpoint, SeedInfo empty, Map<Endpoints, SeedInfo> nodes)
            throws IOException, InterruptedException {
        Set<String> missing = new TreeSet<>(empty.addresses().keySet());
        for (Map.Entry<Endpoints, SeedInfo> each : nodes.entrySet()) {
            SeedInfo node = each.getValue();
            missing.remove(node.hostId());
            // A concurrent init may have started the empty node before that commit, so ask it again.
            if (node.member()
                    && (!empty.addresses().containsKey(node.hostId())
                            || (hasCommitted(each.getKey())
                                    && !seedInfo(endpoint).member()))) {
                throw new CommandFailure(
                        CommandFailure.FAILED,
                        node.hostId() + " has a cluster, and " + empty.hostId() + " would form a second one; start "
                                + empty.hostId() + " with --join in place of --members");
            }
        }
        if (!missing.isEmpty()) {
            throw new CommandFailure(
                    CommandFailure.USAGE,
                    "a new cluster needs all initial members; add the HTTP addresses of " + missing
                            + " to --endpoints");
        }
    }

    private SeedInfo seedInfo(Endpoints node) throws IOException, InterruptedException {
        return retry(() -> node.result("GET", "/raft/seed", SeedInfo.class));
    }

    private boolean hasCommitted(Endpoints node) throws IOException, InterruptedException {
        return Arrays.stream(retry(() -> node.result("GET", "/raft/groups", ClusterStatus.Group[].class)))
                .anyMatch(group -> group.commitIndex() > 0);
    }

    private void awaitReady() throws IOException, InterruptedException {
        try {
            retry(() -> cluster.result("GET", "/readyz"));
        } catch (CommandFailure e) {
            throw new CommandFailure(
                    CommandFailure.FAILED,
                    "the cluster is forming, but not ready after " + wait + ": " + e.getMessage());
        }
    }

    private <T> T retry(Request<T> request) throws IOException, InterruptedException {
        while (true) {
            try {
                return request.send();
            } catch (CommandFailure e) {
                if (!e.isTemporary() || System.nanoTime() - deadlineNs >= 0) {
                    throw e;
                }
            }
            Thread.sleep(POLL_MS);
        }
    }
}
