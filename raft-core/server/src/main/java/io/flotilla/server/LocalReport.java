package io.flotilla.server;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.HostHealth;
import io.flotilla.HostInfo;
import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.report.ProblemSummary;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Makes the {@link ClusterStatus.Report} of this server. Thread safe. */
final class LocalReport {
    static final String RELEASE = readRelease();
    private static final int MAX_PROBLEMS = 20;

    private final ServerParts server;
    private final ServerAgent agent;
    private final ServerHealth source;
    private volatile boolean draining;

    LocalReport(ServerParts server, ServerAgent agent, ServerHealth source) {
        this.source = source;
        this.server = server;
        this.agent = agent;
    }

    void setDraining(boolean value) {
        draining = value;
    }

    /** May block on the disk. */
    ClusterStatus.Report get() {
        HostHealth health = source.get();
        HostInfo info = server.host().info();
        List<Problem> all = ServerHealth.linesOf(health.problemValues());
        List<Problem> problems =
                new ArrayList<>(all.stream().limit(MAX_PROBLEMS).toList());
        if (all.size() > MAX_PROBLEMS) {
            problems.add(Problem.of(
                    ProblemKind.OMITTED, (all.size() - MAX_PROBLEMS) + " more problems; see this server's log"));
        }
        List<String> warnings = source.warnings();
        // The host's warnings are problems too, because the manual promises their exit code.
        server.host().warnings().stream()
                .filter(warnings::contains)
                .forEach(text -> problems.add(Problem.of(ProblemKind.WARNING, text)));
        ServiceState state = agent.state();
        int required = state.requiredVersion();
        return new ClusterStatus.Report(
                health.ready(),
                draining,
                RELEASE,
                server.config().applicationVersion(),
                required,
                ServerAgent.below(required, info.groups()).size(),
                logFreeBytes(),
                info.state().freeBytes(),
                problems.stream().map(Problem::text).toList(),
                warnings,
                server.extensions().pendingWork(),
                !state.complete(),
                problems.stream().flatMap(line -> valuesOf(line, health)).toList());
    }

    /** The silent members share a line, but each host keeps its value. */
    private static Stream<Problem> valuesOf(Problem line, HostHealth health) {
        return line.kind() == ProblemKind.MEMBER_SILENT
                ? ProblemSummary.of(health.problemsOf(line.kind())).stream()
                : Stream.of(line);
    }

    private long logFreeBytes() {
        try {
            return Files.getFileStore(server.settings().directory()).getUsableSpace();
        } catch (IOException e) {
            return -1;
        }
    }

    private static String readRelease() {
        try (InputStream in = LocalReport.class.getResourceAsStream("release.txt")) {
            return in == null ? "unknown" : new String(in.readAllBytes(), UTF_8).strip();
        } catch (IOException e) {
            return "unknown";
        }
    }
}
