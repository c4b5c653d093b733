package io.flotilla.shards;

import static io.flotilla.shards.ShardStage.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.GroupInfo;
import io.flotilla.NodeHost;
import io.flotilla.entities.EmittedEvent;
import io.flotilla.entities.Entities;
import io.flotilla.entities.EntityClient;
import io.flotilla.shards.TwoBuilds.Newer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.agrona.IoUtil;

/**
 * Cuts the groups beside a {@link WriteChain} while their leaders pause, and restores the cuts. The server's blocking
 * calls cannot run in the simulator, so this class makes the same steps and the same check as its {@code CommandPause}.
 */
record PausedBackupEpisode(ShardStage cluster, List<String> voters, SplittableRandom random) {
    /** Returns the situation that it has reached. A leader may change, and the cuts may outlast the pause. */
    String check() {
        Path directory = RestoreEpisode.temporaryDirectory();
        try {
            Map<Long, GroupInfo> leaders = pause();
            Map<Long, Path> exports = new TreeMap<>();
            NodeHost cutter = cluster.stage.host(voters.get(random.nextInt(voters.size())));
            int fault = random.nextInt(4);
            if (fault == 0) {
                leaders.keySet().forEach(group -> {
                    var unused = cutter.transferLeadership(group, cutter.info().hostId(), TIMEOUT);
                });
            }
            boolean passes = true;
            for (GroupInfo leader : leaders.values()) {
                export(cutter, leader.groupId(), directory, exports);
                GroupInfo cut = cutter.info(leader.groupId());
                passes &= cut.leader().term() <= leader.leader().term() && cut.appliedIndex() <= leader.lastIndex();
                cluster.stage.runFor(fault == 1 ? 1_500 : 20);
            }
            export(cutter, Shards.MAP_GROUP, directory, exports);
            List<Long> writes = restore(exports);
            if (passes) {
                assertThat(WriteChain.hasHole(writes))
                        .as("a hole in the backup: %s", writes)
                        .isFalse();
            }
            return passes
                    ? "backup at one point in time"
                    : WriteChain.hasHole(writes) ? "refused hole" : "refused backup";
        } finally {
            IoUtil.delete(directory.toFile(), false);
        }
    }

    private Map<Long, GroupInfo> pause() {
        Map<Long, GroupInfo> leaders = new TreeMap<>();
        for (String id : voters) {
            NodeHost host = cluster.stage.host(id);
            for (long group : ShardRun.shardGroupsOf(host)) {
                if (Shards.isShard(group) && host.leader(group).hostId().equals(id)) {
                    host.hooks().leadership().pauseCommands(group, Duration.ofSeconds(2));
                    cluster.await(host.ready(group, TIMEOUT));
                    leaders.put(group, host.info(group));
                }
            }
        }
        return leaders;
    }

    private static void export(NodeHost cutter, long group, Path directory, Map<Long, Path> exports) {
        exports.put(group, directory.resolve("group-" + group));
        cutter.exportSnapshot(group, exports.get(group));
    }

    private List<Long> restore(Map<Long, Path> exports) {
        ShardStage restored = new ShardStage(random.nextLong(), 1);
        try {
            restored.machinesOf = id -> Entities.of(new Newer()).get();
            restored.sink = EmittedEvent.sink(event -> {});
            RestoreEpisode.importInto(restored, exports);
            EntityClient<Newer> cards = EntityClient.of(restored.bootstrap().on("h1"), Newer.class);
            return WriteChain.KEYS.stream()
                    .map(key -> restored.await(cards.query(key, new TwoBuilds.Get()))
                            .uses())
                    .toList();
        } finally {
            restored.close();
        }
    }
}
