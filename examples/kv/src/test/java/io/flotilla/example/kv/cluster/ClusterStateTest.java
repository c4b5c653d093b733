package io.flotilla.example.kv.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.ReplicaRole;
import io.flotilla.example.kv.Views;
import io.flotilla.example.kv.api.NodeReport;
import io.flotilla.example.kv.config.KvConfig;
import io.flotilla.example.kv.config.KvConfigException;
import io.flotilla.example.kv.config.KvConfigReader;
import io.flotilla.placement.ClusterView;
import io.flotilla.placement.PlacementConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The problems that the status derives from the nodes' reports. */
class ClusterStateTest {
    private static final ClusterView SETTLED = Views.with(Views.voter("n3", ReplicaRole.FOLLOWER));

    private final Set<String> connected = new TreeSet<>();

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit before each test
    Path directory;

    private List<String> problems(ClusterView view, Set<String> drained) throws KvConfigException {
        return problems(null, view, drained);
    }

    /** Returns the problems that n1 shows, each as "severity: message -> remedy". */
    private List<String> problems(@Nullable PlacementConfig config, ClusterView view, Set<String> drained)
            throws KvConfigException {
        KvConfig settings = KvConfigReader.read(
                List.of("--host.id=n1", "--data.dir=" + directory, "--members=n1=127.0.0.1:7001", "--groups=1"));
        Map<String, CompletableFuture<NodeReport>> reports = new TreeMap<>();
        view.hosts()
                .forEach((id, host) -> reports.put(
                        id,
                        host.up()
                                ? CompletableFuture.completedFuture(new NodeReport(
                                        "0.4.0", "", "", 0, "", "", drained.contains(id), List.of(), 0, 0, Map.of()))
                                : CompletableFuture.failedFuture(
                                        new FlotillaException.Unavailable(Outcome.NOT_APPLIED, "down", null))));
        return new ClusterState(settings, config, view, reports, Map.of("n2", "n2:7001", "n3", "n3:7001"), connected)
                .status().problems().stream()
                        .map(problem -> problem.severity() + ": " + problem.message() + " -> " + problem.remedy())
                        .toList();
    }

    @Test
    void settledClusterAndAMoveThatProceedsAreNoProblem() throws KvConfigException {
        assertThat(problems(SETTLED, Set.of())).isEmpty();
        assertThat(problems(Views.with(Views.leaving("n3"), Views.joining("n4", "")), Set.of()))
                .isEmpty();
    }

    @Test
    void restoreIsSuggestedOnlyIfAMajorityIsKnownToBeLost() throws KvConfigException {
        assertThat(problems(leaderless(Set.of("n3")), Set.of()))
                .anyMatch(problem -> problem.contains("have no leader"))
                .noneMatch(problem -> problem.contains("restore") || problem.contains("repair"));
        connected.addAll(List.of("n2", "n3"));
        assertThat(problems(leaderless(Set.of("n2", "n3")), Set.of()))
                .as("nodes that send heartbeats, but answer too late")
                .noneMatch(problem -> problem.contains("restore") || problem.contains("repair"));
        connected.clear();
        assertThat(problems(leaderless(Set.of("n2", "n3")), Set.of()))
                .as("silent nodes, which may serve on the other side of a partition")
                .anyMatch(problem -> problem.contains("may be serving without n1"))
                .noneMatch(problem -> problem.contains("restore") || problem.contains("repair"));
        List<ClusterView.Replica> wiped =
                List.of(Views.voter("n1", ReplicaRole.FOLLOWER), Views.lost("n2"), Views.lost("n3"));
        assertThat(problems(
                        new ClusterView(SETTLED.hosts(), List.of(new ClusterView.Group(0, "", 2, 1, 9, wiped))),
                        Set.of()))
                .anyMatch(problem -> problem.contains("restore a backup"));
    }

    /** A group on n1 to n3 whose leader n1 does not know. */
    private static ClusterView leaderless(Set<String> unanswered) {
        TreeMap<String, ClusterView.Host> hosts = new TreeMap<>(SETTLED.hosts());
        unanswered.forEach(id -> hosts.put(id, ClusterView.Host.down(Duration.ZERO)));
        List<ClusterView.Replica> replicas = Stream.of("n1", "n2", "n3")
                .map(id -> Views.voter(id, unanswered.contains(id) ? null : ReplicaRole.FOLLOWER))
                .toList();
        return new ClusterView(hosts, List.of(new ClusterView.Group(0, "", 2, 1, 9, replicas)));
    }

    @Test
    void blockedMoveNamesItsCause() throws KvConfigException {
        assertThat(problems(Views.with(Views.leaving("n3"), Views.joining("n4", "the disk is full")), Set.of()))
                .singleElement()
                .asString()
                .startsWith("warning: a move is waiting: group 0 waits for n4: the disk is full");
    }

    @Test
    void missingAndLostReplicasAreReported() throws KvConfigException {
        assertThat(problems(Views.with(Views.voter("n3", null)), Set.of()))
                .singleElement()
                .asString()
                .startsWith("warning: 1 of 1 groups have a replica that its host does not run: 0");
        assertThat(problems(Views.with(Views.lost("n3")), Set.of()))
                .singleElement()
                .asString()
                .contains("have lost a replica with its disk", "--join");
    }

    @Test
    void lostReplicaIsNotReportedAsRebuildingWhileMovesArePaused() throws KvConfigException {
        ClusterView lost = Views.with(Views.lost("n3"));

        assertThat(problems(Views.PAUSED, lost, Set.of()))
                .filteredOn(problem -> problem.contains("have lost a replica"))
                .singleElement()
                .asString()
                .contains("moves are paused", "set balancing.maxMoves above 0", "--join")
                .doesNotContain("wait while");
        assertThat(problems(Views.CONFIG, lost, Set.of()))
                .anyMatch(problem -> problem.contains("wait while it is rebuilt"))
                .noneMatch(problem -> problem.contains("paused"));
    }

    @Test
    void drainedNodeReportsWhetherItStillLeads() throws KvConfigException {
        assertThat(problems(SETTLED, Set.of("n1", "n2")))
                .satisfiesExactly(
                        first -> assertThat(first).contains("n1 is drained and still leads 1 groups"),
                        second -> assertThat(second).contains("n2 is drained and leads no group", "--undo n2"));
    }

    @Test
    void isolatedNodeFirstWarnsOfItsOwnView() throws KvConfigException {
        SortedMap<String, ClusterView.Host> hosts = new TreeMap<>(SETTLED.hosts());
        hosts.replaceAll((id, host) -> id.equals("n1") ? host : ClusterView.Host.down(Duration.ZERO));

        assertThat(problems(new ClusterView(hosts, SETTLED.groups()), Set.of()).get(0))
                .contains("error: n1 reaches no other node", "ask another node");
    }
}
