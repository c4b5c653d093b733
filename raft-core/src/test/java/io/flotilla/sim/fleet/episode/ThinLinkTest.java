package io.flotilla.sim.fleet.episode;

import static io.flotilla.sim.fleet.episode.ThinLinkHosts.HOSTS;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Control traffic that exceeds a link. All times are virtual. */
@Tag("slow")
class ThinLinkTest {
    private static final int GROUPS = 200;

    @Test
    void congestedPeerDoesNotSlowGroupsThatHaveAQuorumWithoutIt() {
        try (ThinLinkHosts hosts = new ThinLinkHosts(1, GROUPS, 4)) {
            for (int group = 1; group <= GROUPS; group++) {
                var unused = hosts.host(1).transferLeadership(group, 1, ThinLinkHosts.TIMEOUT);
            }
            hosts.stage.runFor(3000);
            hosts.stage.world().network().setBandwidth(3, 400);

            var results = hosts.load(List.of("h1", "h2"), 1500, 6);
            assertThat(hosts.host(1).info().peers())
                    .extractingByKey("h3")
                    .matches(peer -> peer.roundTripNs() > 300_000_000L, "is congested");
            hosts.stage.runFor(100);

            assertThat(results.served).isEqualTo(results.issued);
            assertThat(results.slowestMs)
                    .as("a forwarded write takes two round trips")
                    .isLessThan(60);
        }
    }

    @Test
    void burstOfReadsEndsWithoutALastingQueue() {
        try (ThinLinkHosts hosts = new ThinLinkHosts(1, GROUPS, 4)) {
            for (int host = 1; host <= HOSTS.size(); host++) {
                hosts.stage.world().network().setBandwidth(host, 1000);
            }
            hosts.load(HOSTS, 2500, 4);
            hosts.load(HOSTS, 350, 8);

            assertThat(hosts.load(HOSTS, 350, 2)).matches(ThinLinkHosts.Results::keptUp);
        }
    }

    @Test
    void readsThatNeedASlowPeerGetItsTurns() {
        try (ThinLinkHosts hosts = new ThinLinkHosts(1, GROUPS, 4)) {
            for (int group = 1; group <= GROUPS; group++) {
                var unused = hosts.host(1).transferLeadership(group, group > 190 ? 3 : 1, ThinLinkHosts.TIMEOUT);
            }
            hosts.stage.runFor(3000);
            List<CompletableFuture<?>> reads = new ArrayList<>();
            for (int i = 0; i < 9000; i++) {
                if (i == 3000) {
                    hosts.stage.setDelay("h1", "h3", 150);
                    hosts.stage.setDelay("h3", "h1", 150);
                }
                long group = i % 100 == 99 ? 191 + i / 100 % 10 : 1 + i % 190;
                reads.add(hosts.host(1).read(group, new byte[1], Duration.ofSeconds(2)));
                if (i % 20 == 19) {
                    hosts.stage.runFor(20);
                }
            }
            hosts.stage.runFor(3000);
            assertThat(reads).allMatch(read -> read.isDone() && !read.isCompletedExceptionally());
        }
    }
}
