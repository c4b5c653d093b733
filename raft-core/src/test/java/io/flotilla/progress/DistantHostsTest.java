package io.flotilla.progress;

import static io.flotilla.progress.Deployment.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ProblemKind;
import io.flotilla.config.LeaderBalancing;
import io.flotilla.fleet.Fleet;
import io.flotilla.statemachine.StateMachineKind;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Hosts h1 to h3 share a site. Hosts h4 and h5 are 80 ms from that site and from each other. */
@Tag("slow")
class DistantHostsTest {
    /** Groups 1 to 6 commit in 80 ms with any leader. The other groups of h1 stay within its site. */
    @Test
    void hostIsNotSlowIfNoOtherLeaderWouldBeFaster() {
        Fleet fleet = new Fleet(
                StateMachineKind.IN_MEMORY, (host, config) -> config.leaderBalancing(LeaderBalancing.DEFAULT));
        fleet.start(5);
        for (int distant = 4; distant <= 5; distant++) {
            for (int other = 1; other < distant; other++) {
                fleet.stage.setDelay("h" + distant, "h" + other, 40);
                fleet.stage.setDelay("h" + other, "h" + distant, 40);
            }
        }
        fleet.stage.runFor(2_000);
        for (long group = 1; group <= 15; group++) {
            fleet.await(fleet.host(1)
                    .groups()
                    .create(group, group <= 6 ? List.of("h1", "h4", "h5") : List.of("h1", "h2", "h3"), TIMEOUT));
        }
        Writes writes = new Writes(fleet.stage);
        writes.atRate(15, number -> {
            var unused = writes.send(fleet.host(1), 1 + number % 15, 1);
        });
        fleet.stage.runFor(40_000);

        assertThat(fleet.host(5).health().problemsOf(ProblemKind.HOST_SLOW)).isEmpty();
        assertThat(IntStream.rangeClosed(1, 6)
                        .mapToObj(group -> fleet.host(1).leader(group).hostId()))
                .contains("h4", "h5");
    }
}
