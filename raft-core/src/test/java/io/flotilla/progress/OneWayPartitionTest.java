package io.flotilla.progress;

import static io.flotilla.progress.Deployment.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.NodeHost;
import io.flotilla.Routing;
import io.flotilla.engine.runtime.InternalLimits;
import io.flotilla.fleet.Fleet;
import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Failover from a host that can send but not receive. */
@Tag("long")
@Tag("virtual")
class OneWayPartitionTest {
    private static final Set<String> OTHERS = Set.of("h2", "h3");

    @Test
    void leaseOfHalfAnElectionTimeoutDelaysFailoverByNoMore() {
        assertThat(totalFailoverMs(500)).isLessThanOrEqualTo(totalFailoverMs(0) + 10 * 600);
    }

    @Test
    void busyGroupsFailOverTogether() {
        Fleet groups = Fleet.manyGroups(3_000, InternalLimits.PRODUCTION);
        NodeHost host = groups.stage.host("h2");
        new Writes(groups.stage).atRate(groups.groupCount / 2.0, number -> {
            var unused = host.propose(
                    1 + number % groups.groupCount, CostlyHosts.COMMAND, Duration.ofSeconds(5), Routing.FORWARD);
        });
        groups.stage.runFor(3_000);
        for (int from = 2; from <= 3; from++) {
            groups.stage.world().network().link(from, 1).blackHole(Long.MAX_VALUE);
        }

        // One timeout to notice, two until the next write wakes a group, two on its timer, and one for a split vote.
        groups.stage.runFor(6 * Scenarios.ELECTION_MS);

        assertThat(groups.ids()
                        .filter(id -> !OTHERS.contains(host.leader(id).hostId()))
                        .count())
                .as("groups without a new leader")
                .isZero();
    }

    /** The sum over ten partitions, which start at different times. */
    private static long totalFailoverMs(long leaseMs) {
        long totalMs = 0;
        for (int run = 0; run < 10; run++) {
            try (CostlyHosts hosts = new CostlyHosts()) {
                hosts.create(1, "h1", "h2", "h3");
                hosts.await(hosts.host(1).groups().setLease(1, Duration.ofMillis(leaseMs), TIMEOUT));
                hosts.load(2, 20);
                hosts.stage.runFor(5_000 + 100L * run);
                for (int from = 2; from <= 3; from++) {
                    hosts.stage.world().network().link(from, 1).blackHole(Long.MAX_VALUE);
                }
                long startMs = hosts.stage.nowMs();
                hosts.until(
                        "another host leads",
                        () -> OTHERS.contains(hosts.host(2).leader(1).hostId()),
                        10_000);
                totalMs += hosts.stage.nowMs() - startMs;
            }
        }
        return totalMs;
    }
}
