package io.flotilla.example.kv.cli;

import com.google.gson.JsonObject;
import io.flotilla.example.kv.api.Deployment;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import me.tongfei.progressbar.ProgressBar;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "check",
        description = "Compare the replicas of each group at the same log index, while writes continue.",
        footerHeading = "%nExample:%n",
        footer = "  flotilla-kv check")
final class CheckCommand extends ClusterAction {
    private static final String NOT_CHECKED = "not checked: ";

    @Option(names = "--group", paramLabel = "N", description = "Only this group.")
    @Nullable
    Long only;

    /** A replica that differs or could not be checked. */
    record Finding(long group, String node, String problem) {}

    @Override
    int run() throws IOException {
        long[] groups = only != null
                ? new long[] {only}
                : LongStream.range(
                                0,
                                cluster.result("GET", "/raft/members", Deployment.class)
                                        .groups())
                        .toArray();
        List<Finding> findings = new ArrayList<>();
        cluster.timeout = Duration.ofMinutes(6);
        try (ProgressBar bar = progress("check", groups.length)) {
            for (long group : groups) {
                JsonObject report = cluster.result("POST", Endpoints.target("/raft/check", "group", group))
                        .getAsJsonObject();
                report.getAsJsonArray("divergent")
                        .forEach(node -> findings.add(
                                new Finding(group, node.getAsString(), "differs at index " + report.get("index"))));
                report.getAsJsonObject("failures")
                        .asMap()
                        .forEach(
                                (node, why) -> findings.add(new Finding(group, node, NOT_CHECKED + why.getAsString())));
                bar.step();
            }
        }
        Table table = new Table("GROUP", "NODE", "PROBLEM");
        findings.forEach(finding -> table.row(finding.group, finding.node, finding.problem));
        print(
                Map.of("groups", groups.length, "consistent", findings.isEmpty(), "findings", findings),
                findings.isEmpty() ? "All replicas of " + groups.length + " groups agree." : table + advice(findings));
        return findings.isEmpty() ? 0 : CommandFailure.FAILED;
    }

    private static String advice(List<Finding> findings) {
        long unchecked = findings.stream()
                .filter(finding -> finding.problem.startsWith(NOT_CHECKED))
                .count();
        return (unchecked == 0
                        ? ""
                        : "\n" + unchecked + " replicas were not checked; bring back their nodes and run check again.")
                + (unchecked == findings.size()
                        ? "\nNo difference was found among the others."
                        : "\nTo rebuild a node that differs from the majority, stop it, empty its data directory and start it with --join.");
    }
}
