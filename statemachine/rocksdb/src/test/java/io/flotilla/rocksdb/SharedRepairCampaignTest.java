package io.flotilla.rocksdb;

import static io.flotilla.rocksdb.SharedStage.PLACED;
import static io.flotilla.rocksdb.SharedStage.TIMEOUT;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.ProblemKind;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletionException;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Three simulated hosts get bad bits in different groups, under a steady load. Placement replaces replicas, and an
 * operator only restarts the hosts whose health asks for it. In the end, one host changes its store. {@code
 * -Dshared.seeds} sets the number of seeds.
 */
@Tag("slow")
class SharedRepairCampaignTest {
    private static final int GROUPS = 6;
    private static final int ROUNDS = 3;
    private static final long HEALING_MS = 300_000;

    private static final class Run {
        private final SharedStage hosts;
        private final SplittableRandom random;
        private final List<NavigableMap<String, String>> models = new ArrayList<>();

        Run(SharedStage hosts, long seed) {
            this.hosts = hosts;
            this.random = new SplittableRandom(seed);
            hosts.place(GROUPS);
            for (int group = 1; group <= GROUPS; group++) {
                NavigableMap<String, String> model = new TreeMap<>();
                for (int row = 0; row < SharedStage.LARGE_ROWS; row++) {
                    model.put("a" + row, SharedStage.largeRow(group, row));
                }
                models.add(model);
            }
        }

        void damageAndHeal() throws IOException {
            Map<String, Long> before = replicaIds();
            Set<String> hit = new TreeSet<>();
            int first = random.nextInt(GROUPS);
            for (String id : PLACED) {
                long group = 1L + (first + hit.size()) % GROUPS;
                hit.add(id + "/" + group);
                hosts.restartWithFlip(id, group);
                assertThatThrownBy(() -> hosts.read(id, group)).isInstanceOf(CompletionException.class);
            }
            heal();
            Map<String, Long> replaced = replicaIds();
            replaced.entrySet().removeAll(before.entrySet());
            assertThat(replaced.keySet())
                    .as("only the damaged replicas are replaced")
                    .isEqualTo(hit);
            assertRows();
        }

        private void heal() throws IOException {
            long endMs = hosts.stage.nowMs() + HEALING_MS;
            while (PLACED.stream().anyMatch(id -> !hosts.problems(id).isEmpty())) {
                assertThat(hosts.stage.nowMs())
                        .as(
                                "the hosts are healthy in time: %s",
                                PLACED.stream().map(hosts::problems).toList())
                        .isLessThan(endMs);
                write();
                hosts.runUntil(() -> false, random.nextInt(2_000));
                String id = PLACED.get(random.nextInt(PLACED.size()));
                if (hosts.host(id).health().has(ProblemKind.STORE_NEEDS_RESTART) || random.nextInt(40) == 0) {
                    hosts.cutPower(id, random);
                    hosts.start(id);
                }
            }
        }

        /** Every write must succeed. */
        private void write() {
            int group = 1 + random.nextInt(GROUPS);
            String key = "k" + random.nextInt(10);
            String value = Integer.toString(random.nextInt(1_000));
            models.get(group - 1).put(key, value);
            hosts.write(PLACED.get(random.nextInt(PLACED.size())), group, key + "=" + value);
        }

        /** The host is killed once while it fetches its replicas. Then it supplies or receives them for another. */
        void changeStore(RocksDbStores separate) {
            String id = PLACED.get(random.nextInt(PLACED.size()));
            hosts.kill(id);
            hosts.others.put(id, separate.factory((group, replica) -> new Notes()));
            Set<Long> refused = hosts.start(id).keySet();
            assertThat(refused).hasSize(GROUPS);
            refused.forEach(group -> {
                var unused = hosts.host(id).groups().rebuild(group, TIMEOUT);
            });
            hosts.runUntil(() -> false, random.nextInt(3_000));
            hosts.kill(id);
            hosts.start(id)
                    .keySet()
                    .forEach(group -> hosts.await(hosts.host(id).groups().rebuild(group, TIMEOUT)));
            // The store that the host has left stays until an operator deletes it.
            hosts.until(() ->
                    hosts.problems(id).size() == 1 && hosts.host(id).health().has(ProblemKind.UNOWNED_DIRECTORY));
            String other = PLACED.get((PLACED.indexOf(id) + 1) % PLACED.size());
            for (long group = 1; group <= GROUPS; group++) {
                write();
                hosts.await(hosts.host(other).groups().rebuild(group, TIMEOUT));
            }
            assertRows();
        }

        private Map<String, Long> replicaIds() {
            Map<String, Long> ids = new TreeMap<>();
            for (long group = 1; group <= GROUPS; group++) {
                for (String id : PLACED) {
                    ids.put(id + "/" + group, hosts.host(id).info(group).replicaId());
                }
            }
            return ids;
        }

        private void assertRows() {
            for (int group = 1; group <= GROUPS; group++) {
                for (String id : PLACED) {
                    assertThat(hosts.read(id, group))
                            .as("each replica has every acknowledged write")
                            .isEqualTo(models.get(group - 1).entrySet().stream()
                                    .map(Object::toString)
                                    .collect(joining(" ")));
                }
            }
        }
    }

    static LongStream seeds() {
        return LongStream.rangeClosed(1, Integer.getInteger("shared.seeds", 2));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void hostsHealAndReplaceOnlyTheDamagedReplicas(long seed, @TempDir Path root) throws IOException {
        try (RocksDbStores separate = new RocksDbStores(root.resolve("separate"), Replicas.MEMORY_BYTES);
                SharedStage hosts = new SharedStage(root, seed, true)) {
            Run run = new Run(hosts, seed);
            for (int round = 0; round < ROUNDS; round++) {
                run.damageAndHeal();
            }
            run.changeStore(separate);
        }
    }
}
