package io.flotilla.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.model.Membership;
import io.flotilla.model.ReplicaKey;
import io.flotilla.raft.Obstacle;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SymptomTest {
    private static final Membership MEMBERS = Membership.ofVoters(new TreeMap<>(Map.of(1L, "a", 2L, "b", 3L, "c")));

    private static List<Problem> problemsOf(Obstacle... obstacles) {
        return Symptom.problemsOf(Stream.of(obstacles).map(Symptom::of).toList(), new ReplicaKey(1, 1), MEMBERS);
    }

    @Test
    void eachObstacleIsAProblemOfTheReplicaThatItConcerns() {
        assertThat(problemsOf(
                        new Obstacle.AwaitingQuorum(1, 2, 2),
                        new Obstacle.Silent(2, 10),
                        new Obstacle.Probing(2, "any"),
                        new Obstacle.Probing(3, "any")))
                .map(problem -> problem.withText(""))
                .containsExactly(
                        new Problem(ProblemKind.COMMIT_PENDING, 1L, 1L, null, ""),
                        new Problem(ProblemKind.MEMBER_SILENT, 1L, 2L, "b", ""),
                        new Problem(ProblemKind.MEMBER_SILENT, 1L, 3L, "c", ""));
    }

    @Test
    void silentMemberHasTheLineThatTheManualQuotes() {
        assertThat(problemsOf(new Obstacle.Silent(3, 2_999)))
                .map(Problem::text)
                .containsExactly("[1:1] replica 3 on host c has not responded for 2999 ms");
    }
}
