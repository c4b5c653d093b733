package io.flotilla.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.placement.Placement;
import io.flotilla.server.RecoveryPlan.Step;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RecoveryPlannerTest {
    private static final String CLUSTER = "0123456789abcdef";
    private static final long REPAIRED_TERM = 1_004_000_000L;

    @Test
    void groupWithASurvivingMajorityIsUntouched() {
        assertDecision(decide(log("d", 3, 9, "ade"), log("e", 3, 7, "ade")), Step.KEEP, "d");
    }

    @Test
    void higherTermBeatsLongerLog() {
        assertDecision(decide(log("d", 3, 90, "abcde"), log("e", 4, 7, "abcde")), Step.REPAIR, "e", "d");
    }

    @Test
    void jointConsensusNeedsBothMajorities() {
        assertDecision(decide(log("d", 3, 9, "ade", "abd"), log("e", 3, 8, "ade", "abd")), Step.REPAIR, "d", "e");
    }

    @Test
    void outdatedMembershipIsNoMajority() {
        assertDecision(decide(log("d", 3, 9, "abd"), log("e", 3, 2, "ade")), Step.REPAIR, "d", "e");
    }

    @Test
    void copyFromBeforeAnEarlierRepairIsDiscardedAndNamed() {
        RecoveryPlan.Group group = decide(log("d", REPAIRED_TERM, 9, "d"), log("e", 3, 20, "abcde"));
        assertDecision(group, Step.CHOOSE, "d", "e");
        assertThat(group.note()).contains("log of e");
    }

    @Test
    void damagedCopyNeitherVotesNorWins() {
        Inspection.Replica damaged = replica(1, "e", 3, 20, "bad checksum", 7, "ade");
        RecoveryPlan.Group group = decide(log("d", 3, 9, "ade"), damaged);
        assertDecision(group, Step.REPAIR, "d", "e");
        assertThat(group.note()).contains("the newer log of e is given up: bad checksum");
        assertDecision(decide(replica(1, "d", 3, 9, "bad checksum", 7, "ade"), damaged), Step.UNRECOVERABLE, "");
    }

    @Test
    void supersededCopyReplacesAChosenOneThatHasFailed() {
        List<Inspection> withLearner = List.of(
                server("a", CLUSTER, log("a", REPAIRED_TERM, 9, "d")),
                server("d", CLUSTER, marked(log("d", REPAIRED_TERM, 9, "d"), false, "failed")),
                server("e", CLUSTER, marked(log("e", 3, 8, "abcde"), true, "")));
        assertDecision(RecoveryPlanner.plan(withLearner).groups().get(0), Step.REPAIR, "a", "d", "e");
        assertDecision(
                decide(
                        marked(log("d", REPAIRED_TERM, 9, "d"), false, "failed"),
                        marked(log("e", 3, 8, "abcde"), true, "")),
                Step.REPAIR,
                "e",
                "d");
        assertDecision(
                decide(marked(log("d", 3, 9, "ade"), false, "failed"), marked(log("e", 3, 8, "ade"), false, "failed")),
                Step.KEEP,
                "d");
    }

    @Test
    void majorityThatHasMissedARecoveryIsRepaired() {
        Inspection recovered = server("e", CLUSTER + "-1-" + CLUSTER, replica(2, "e", 3, 9, "", 7, "e"));
        List<RecoveryPlan.Group> groups = RecoveryPlanner.plan(
                        List.of(server("d", CLUSTER, log("d", 3, 9, "d")), recovered))
                .groups();
        assertThat(groups.get(0).note()).contains("d has missed a recovery");
        assertThat(groups).extracting(RecoveryPlan.Group::step).startsWith(Step.REPAIR, Step.KEEP);

        Inspection stale = server("d", CLUSTER, log("d", 3, 9, "d"));
        Inspection unstarted = new Inspection(
                        1, "orders", CLUSTER + "-2-" + CLUSTER, CLUSTER, "d", 5, false, stale.replicas(), "")
                .sealed();
        assertThat(RecoveryPlanner.plan(List.of(unstarted, recovered)).groups()).isEqualTo(groups);
    }

    @Test
    void idDependsOnTheSetOfFiles() {
        Inspection d = server("d", CLUSTER, log("d", 3, 9, "abcde"));
        Inspection e = server("e", CLUSTER, log("e", 3, 9, "abcde"));
        RecoveryPlan plan = RecoveryPlanner.plan(List.of(d, e));
        assertThat(RecoveryPlanner.plan(List.of(e, d))).isEqualTo(plan);
        assertThat(plan.lost()).containsExactly("a", "b", "c");
        assertThat(RecoveryPlanner.plan(List.of(d)).cluster()).isNotEqualTo(plan.cluster());
        assertThat(RecoveryPlanner.plan(List.of(d, server("e", plan.cluster(), log("e", 3, 9, "abcde"))))
                        .cluster())
                .startsWith(CLUSTER + "-2-");
    }

    @Test
    void filesThatDoNotFitAreRefused() {
        Inspection d = server("d", CLUSTER, log("d", 3, 9, "ade"));
        assertRefused("described twice", d, d);
        assertRefused("files of one cluster", d, server("e", "f".repeat(16), log("e", 3, 9, "ade")));
        assertRefused("has no cluster id", d, server("e", "", log("e", 3, 9, "ade")));
        assertRefused("2 conflicting groups", d, server("e", CLUSTER, replica(1, "e", 3, 9, "", 8, "ade")));
        assertRefused(
                "is disabled", new Inspection(1, "orders", CLUSTER, CLUSTER, "d", 5, true, d.replicas(), "").sealed());
        assertRefused(
                "restore a backup",
                new Inspection(1, "orders", CLUSTER, CLUSTER, "d", 5, false, List.of(), "").sealed());
    }

    @Test
    void truncatedOrEditedFileIsRefused(@TempDir Path root) throws IOException {
        Inspection d = server("d", CLUSTER, log("d", 3, 9, "ade"));
        String text = new String(Json.encode(d), StandardCharsets.UTF_8);
        Path file = root.resolve("d.json");
        assertThat(Inspection.read(Files.writeString(file, text, StandardCharsets.UTF_16)))
                .isEqualTo(d);
        List<String> bad =
                new ArrayList<>(List.of(text + text, "{}", "[]", text.replace("\"lastIndex\":9", "\"lastIndex\":8")));
        for (int length = 0; length < text.length(); length += 7) {
            bad.add(text.substring(0, length));
        }
        for (String each : bad) {
            Files.writeString(file, each);
            assertThatThrownBy(() -> Inspection.read(file))
                    .isInstanceOf(FlotillaException.InvalidRequest.class)
                    .hasMessageContaining("write it again");
        }
    }

    private static void assertRefused(String message, Inspection... files) {
        assertThatThrownBy(() -> RecoveryPlanner.plan(List.of(files)))
                .isInstanceOf(FlotillaException.InvalidRequest.class)
                .hasMessageContaining(message);
    }

    private static void assertDecision(RecoveryPlan.Group group, Step step, String server, String... discards) {
        assertThat(List.of(group.step(), group.server(), group.discards()))
                .isEqualTo(List.of(step, server, List.of(discards)));
    }

    private static RecoveryPlan.Group decide(Inspection.Replica onD, Inspection.Replica onE) {
        return RecoveryPlanner.plan(List.of(server("d", CLUSTER, onD), server("e", CLUSTER, onE)))
                .groups()
                .get(0);
    }

    private static Inspection server(String id, String cluster, Inspection.Replica log) {
        List<Inspection.Replica> all = List.of(
                log,
                replica(ClusterServer.SERVER_GROUP, id, 2, 5, "", 7, "abcde"),
                replica(Placement.METADATA_GROUP, id, 2, 5, "", 7, "abcde"));
        return new Inspection(1, "orders", cluster, cluster, id, 5, false, all, "").sealed();
    }

    private static Inspection.Replica log(String server, long term, long index, String... quorums) {
        return replica(1, server, term, index, "", 7, quorums);
    }

    /** A quorum has one letter for each server, which is also its replica id. */
    private static Inspection.Replica replica(
            long group, String server, long term, long index, String problem, long uid, String... quorums) {
        List<List<Inspection.Voter>> voters = Stream.of(quorums)
                .map(letters -> letters.chars()
                        .mapToObj(id -> new Inspection.Voter(id, Character.toString(id), 0))
                        .toList())
                .toList();
        List<String> members =
                voters.get(0).stream().map(Inspection.Voter::server).toList();
        return new Inspection.Replica(
                group,
                term,
                index,
                1,
                members,
                problem,
                server.charAt(0),
                uid,
                term / REPAIRED_TERM,
                voters,
                false,
                false,
                "");
    }

    private static Inspection.Replica marked(Inspection.Replica log, boolean superseded, String obstacle) {
        return new Inspection.Replica(
                log.group(),
                log.lastTerm(),
                log.lastIndex(),
                1,
                log.members(),
                "",
                log.replicaId(),
                log.uid(),
                log.history(),
                log.quorums(),
                false,
                superseded,
                obstacle);
    }
}
