package io.flotilla.fleet.elections;

import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.NodeHost;
import io.flotilla.Routing;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.sim.Stage;
import io.flotilla.testkit.CounterMachine;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Replicas that are asked for their vote while they are queued for an election of their own. */
@Tag("slow")
class VoterElectionTest {
    private static final int GROUPS = 1_200;

    private final Stage stage = new Stage(3, 11, EngineConfig.DEFAULT.withMaxElections(8));

    private void start(int host) {
        NodeHost started = stage.start("h" + host);
        Map<Long, String> members = Map.of(1L, "h1", 2L, "h2", 3L, "h3");
        ids().forEach(group ->
                started.startReplica(GroupConfig.founding(group, host, members), CounterMachine.factory()));
    }

    private static LongStream ids() {
        return LongStream.rangeClosed(1, GROUPS);
    }

    /** Few, so that the elections of h1 and h3 rarely collide with these and block their slots. */
    private static LongStream wanted() {
        return ids().filter(group -> group % 10 == 0);
    }

    private long term(long group) {
        return stage.host("h1").leader(group).term();
    }

    @Test
    void replicaThatHasJustVotedSkipsItsTurn() {
        IntStream.rangeClosed(1, 3).forEach(this::start);
        stage.runFor(5_000);
        List<Long> nextTerms = ids().mapToObj(group -> term(group) + 1).toList();
        IntStream.rangeClosed(1, 3).forEach(host -> stage.crash("h" + host));
        stage.setDelays(10);
        IntStream.rangeClosed(1, 3).forEach(this::start);
        stage.runFor(2_200); // most replicas are queued now

        // The votes for h2 travel so long that h1 and h3 reach some of those groups in their queues.
        stage.setDelay("h1", "h2", 300);
        stage.setDelay("h3", "h2", 300);
        wanted().forEach(group -> {
            var unused = stage.host("h2").propose(group, COMMAND, TIMEOUT, Routing.FORWARD);
        });
        stage.runFor(5_000);

        assertThat(wanted().filter(group -> term(group) != nextTerms.get((int) group - 1)))
                .as("groups that needed a second election")
                .isEmpty();
    }
}
