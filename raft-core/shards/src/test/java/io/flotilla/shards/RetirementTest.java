package io.flotilla.shards;

import static io.flotilla.shards.ShardStage.HOSTS;
import static io.flotilla.shards.ShardStage.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.GroupState;
import io.flotilla.NodeHost;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.shards.client.ShardCalls;
import io.flotilla.shards.format.Opcode;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** How long an emptied group keeps its sessions. */
@Tag("slow")
class RetirementTest {
    private static final long WAIT_MS = ShardStage.LIMITS.destroyAfterMs();
    private static final int RETIRED = 5;

    private final ShardStage cluster = new ShardStage(1, RETIRED + 1);
    /** When each group first applied its retirement. */
    private final Map<Long, Long> retiredMs = new TreeMap<>();

    @Test
    void changesOfLeaderNeitherShortenNorRestartTheWait() {
        NodeHost host = shrink();
        cluster.stage.setDelays(80);
        changeLeaders(host, 0);

        assertThat(awaitDestruction(host).values())
                .hasSize(RETIRED)
                .allMatch(waitedMs -> waitedMs >= WAIT_MS && waitedMs < 3 * WAIT_MS);
    }

    @Test
    void reconciliationRestartsTheWait() {
        NodeHost host = shrink();
        cluster.stage.runFor(WAIT_MS / 2);
        cluster.await(cluster.on("h1").reconcile(TIMEOUT));

        assertThat(awaitDestruction(host).values())
                .hasSize(RETIRED)
                .allMatch(waitedMs -> waitedMs >= WAIT_MS * 3 / 2 && waitedMs < 2 * WAIT_MS);
    }

    @Test
    void groupWithoutAQuorumDelaysNoOther() {
        NodeHost host = shrink();
        long silent = Shards.MAP_GROUP + 2;
        cluster.stage.hosts().values().stream()
                .filter(each -> each.info().groups().stream().anyMatch(group -> group.groupId() == silent))
                .forEach(each -> cluster.await(each.groups().stopReplica(silent)));
        cluster.stage.runFor(2 * WAIT_MS);

        assertThat(cluster.await(new ShardCalls(host, TIMEOUT).map()).retired).containsOnlyKeys(silent);
        assertThat(cluster.await(cluster.on("h1").resize(2, TIMEOUT)).groups()).hasSize(2);
    }

    private NodeHost shrink() {
        NodeHost host = cluster.bootstrap().stage.host("h1");
        PlacementConfig config = Objects.requireNonNull(host.placement().cached());
        cluster.await(host.placement().update(config.withPins(Map.of(Shards.MAP_GROUP, HOSTS.subList(0, 3))), TIMEOUT));
        cluster.stage.runFor(WAIT_MS);
        cluster.around = (group, command, store, update) -> {
            if (Shards.isShard(group) && command.copyBytes()[0] == Opcode.RETIRE.code()) {
                retiredMs.putIfAbsent(group, cluster.stage.nowMs());
            }
            return update.call();
        };
        cluster.await(cluster.on("h1").resize(1, TIMEOUT));
        return host;
    }

    private void changeLeaders(NodeHost host, int turn) {
        var unused = host.transferLeadership(Shards.MAP_GROUP, HOSTS.get(turn % 3), Duration.ofSeconds(2));
        cluster.scheduler.schedule(WAIT_MS / 6, () -> changeLeaders(host, turn + 1));
    }

    /** Returns how long each group was retired while the registry called it active. */
    private Map<Long, Long> awaitDestruction(NodeHost host) {
        Map<Long, Long> waitedMs = new TreeMap<>();
        for (long endMs = cluster.stage.nowMs() + 4 * WAIT_MS;
                waitedMs.size() < RETIRED && cluster.stage.nowMs() < endMs; ) {
            cluster.stage.runFor(50);
            var left = cluster.await(host.groups().list(TIMEOUT));
            retiredMs.forEach((group, sinceMs) -> {
                if (left.get(group) != GroupState.ACTIVE) {
                    waitedMs.putIfAbsent(group, cluster.stage.nowMs() - sinceMs);
                }
            });
        }
        return waitedMs;
    }
}
