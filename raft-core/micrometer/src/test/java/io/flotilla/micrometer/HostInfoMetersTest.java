package io.flotilla.micrometer;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.GroupInfo;
import io.flotilla.HostInfo;
import io.flotilla.LeaderInfo;
import io.flotilla.LogBudgetInfo;
import io.flotilla.PeerInfo;
import io.flotilla.StateInfo;
import io.flotilla.model.Membership;
import io.flotilla.spi.StoreInfo;
import io.flotilla.spi.Transport.ConnectionInfo;
import io.micrometer.core.instrument.MockClock;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.simple.SimpleConfig;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class HostInfoMetersTest {
    private final MockClock clock = new MockClock();
    private final SimpleMeterRegistry registry = new SimpleMeterRegistry(SimpleConfig.DEFAULT, clock);
    private final HostInfoMeters meters = new HostInfoMeters(registry, Tags.empty(), this::info);
    private int calls;
    private Map<String, ConnectionInfo> connections = Map.of("b", new ConnectionInfo(false, 0, 0, "refused"));

    @Test
    void eachScrapeReadsTheHostOnce() {
        meters.register();
        for (int scrape = 1; scrape <= 3; scrape++) {
            assertThat(registry.getMetersAsString()).doesNotContain("NaN");
            assertThat(calls).isEqualTo(scrape);
            clock.addSeconds(1);
        }
    }

    @Test
    void gaugesSummarizeAllGroupsExceptRemovedOnes() {
        meters.register();
        assertThat(gauge("lag.entries", "stage", "commit")).isEqualTo(10);
        assertThat(gauge("lag.entries", "stage", "apply")).isEqualTo(25);
        assertThat(gauge("lag.entries", "stage", "replication")).isEqualTo(7);
        assertThat(gauge("replicas.leaderless")).isEqualTo(1);
        assertThat(gauge("peers.disconnected")).isEqualTo(1);
        assertThat(gauge("queue.depth", "queue", "reads")).isEqualTo(6);
        assertThat(gauge("queue.depth", "queue", "apply")).isZero();
        assertThat(gauge("queue.bytes", "queue", "proposals")).isEqualTo(512);
        assertThat(gauge("log.disk.bytes")).isEqualTo(4096);
    }

    @Test
    void aPeerGetsItsMetersAtTheNextScrapeAndLosesThemOnClose() {
        meters.register();
        assertThat(gauge("peers.disconnected")).isEqualTo(1);

        assertThat(gauge("peer.round.trip", "peer", "b")).isEqualTo(0.08);
        assertThat(gauge("peer.inflight.bytes", "peer", "b")).isEqualTo(2);
        assertThat(gauge("peer.waiting.groups", "peer", "b")).isEqualTo(3);
        assertThat(registry.get("flotilla.peer.resent.bytes").functionCounter().count())
                .isEqualTo(4);
        meters.close();
        assertThat(registry.getMeters()).isEmpty();
    }

    @Test
    void forgottenPeerLosesItsMeters() {
        meters.register();
        assertThat(gauge("peers.disconnected")).isEqualTo(1);
        connections = Map.of();
        clock.addSeconds(1);

        assertThat(gauge("peers.disconnected")).isZero();
        assertThat(registry.getMeters()).noneMatch(meter -> meter.getId().getTag("peer") != null);
    }

    private HostInfo info() {
        calls++;
        clock.addSeconds(1); // longer than the result is cached
        return new HostInfo(
                "test",
                "a",
                "",
                1,
                List.of(
                        group("leader", 90, 88, Map.of(1L, 50L, 2L, 43L)),
                        group("candidate", 95, 70, Map.of()),
                        group("removed", 50, 0, Map.of())),
                connections,
                new StoreInfo(1, 2, 4096, 100),
                new TreeMap<>(),
                new TreeMap<>(Map.of("reads_waiting", 6L, "proposal_bytes", 512L)),
                new TreeMap<>(Map.of("b", new PeerInfo(80_000_000, 1, 2, 3, 4))),
                new LogBudgetInfo(0, 0, 0),
                new StateInfo(-1, -1, 0, 0),
                0);
    }

    private static GroupInfo group(String role, long commit, long applied, Map<Long, Long> matched) {
        var members = Membership.ofVoters(new TreeMap<>(Map.of(1L, "a", 2L, "b")));
        var leader = role.equals("leader") ? new LeaderInfo(1, 1, "a", 2) : new LeaderInfo(1, 0, "", 2);
        return new GroupInfo(
                1, 1, members, 1, role, leader, 100, commit, applied, 1, "ok", new TreeMap<>(matched), List.of());
    }

    private double gauge(String name, String... tags) {
        return registry.get("flotilla." + name).tags(tags).gauge().value();
    }
}
