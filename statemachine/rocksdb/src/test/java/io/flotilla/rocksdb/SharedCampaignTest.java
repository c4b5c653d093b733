package io.flotilla.rocksdb;

import static io.flotilla.rocksdb.SharedStage.HOSTS;
import static io.flotilla.rocksdb.SharedStage.TIMEOUT;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ConsistencyReport;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Groups in shared stores on simulated hosts, through partitions, long outages and power cuts, while their replicas
 * move between h3 and h4. {@code -Dshared.seeds} sets the number of seeds.
 */
@Tag("slow")
class SharedCampaignTest {
    private static final int GROUPS = 8;
    private static final int ROUNDS = 6;

    private static final class Run {
        private final SharedStage hosts;
        private final SplittableRandom random;
        private final List<NavigableMap<String, String>> models = new ArrayList<>();
        /** The third member of all groups. */
        private String third = "h3";

        Run(SharedStage hosts, long seed) {
            this.hosts = hosts;
            this.random = new SplittableRandom(seed);
        }

        void run() throws IOException {
            for (int group = 1; group <= GROUPS; group++) {
                hosts.found(group, 3);
                models.add(new TreeMap<>());
                for (String id : members()) {
                    hosts.await(hosts.host(id).ready(group, TIMEOUT));
                }
            }
            for (int round = 0; round < ROUNDS; round++) {
                runOutage();
                move();
            }
            hosts.runUntil(() -> false, 30_000);
            int rows = models.stream().mapToInt(NavigableMap::size).sum();
            for (String id : HOSTS) {
                assertThat(hosts.storedRows(id))
                        .as("host %s holds only the rows of its replicas", id)
                        .isEqualTo(members().contains(id) ? rows : 0);
            }
            for (long group = 1; group <= GROUPS; group++) {
                assertThat(hosts.await(hosts.host("h1").groups().checkConsistency(group, TIMEOUT)))
                        .matches(ConsistencyReport::isConsistent);
            }
        }

        private List<String> members() {
            return List.of("h1", "h2", third);
        }

        private void runOutage() throws IOException {
            String victim = members().get(random.nextInt(3));
            List<String> others =
                    members().stream().filter(id -> !id.equals(victim)).toList();
            hosts.stage.partition(List.of(victim), others);
            call(others, 40);
            hosts.runUntil(() -> false, random.nextInt(30_000));
            hosts.stage.heal();
            call(members(), 60);
            hosts.runUntil(() -> false, random.nextInt(12_000));
            restart(random.nextBoolean() ? members() : List.of(victim));
            call(members(), 20);
        }

        /** The new member loses power while it installs snapshots, and the old one while it deletes its replicas. */
        private void move() throws IOException {
            String old = third;
            third = old.equals("h3") ? "h4" : "h3";
            List<CompletableFuture<?>> added = new ArrayList<>();
            LongStream.rangeClosed(1, GROUPS)
                    .forEach(group -> added.add(hosts.host("h1").addMember(group, third, "", TIMEOUT)));
            hosts.runUntil(() -> false, random.nextInt(300));
            restart(List.of(third));
            added.forEach(hosts::await);
            List<CompletableFuture<?>> removed = new ArrayList<>();
            LongStream.rangeClosed(1, GROUPS)
                    .forEach(group -> removed.add(hosts.host("h1").groups().removeMember(group, old, TIMEOUT)));
            hosts.runUntil(() -> false, random.nextInt(300));
            restart(List.of(old));
            removed.forEach(hosts::await);
            hosts.until(() -> hosts.host(old).groups().recorded().isEmpty());
        }

        private void restart(List<String> ids) throws IOException {
            for (String id : ids) {
                hosts.cutPower(id, random);
            }
            ids.forEach(id -> assertThat(hosts.start(id)).isEmpty());
        }

        private void call(List<String> ids, int calls) {
            IntStream.range(0, calls).forEach(number -> {
                String id = ids.get(random.nextInt(ids.size()));
                int group = 1 + random.nextInt(GROUPS);
                NavigableMap<String, String> model = models.get(group - 1);
                String key = "k" + random.nextInt(10);
                int choice = random.nextInt(10);
                if (choice < 5) {
                    model.put(key, Integer.toString(random.nextInt(1_000)));
                    hosts.write(id, group, key + "=" + model.get(key));
                } else if (choice < 6) {
                    model.remove(key);
                    hosts.write(id, group, key);
                } else {
                    assertThat(hosts.read(id, group))
                            .as("a read sees every acknowledged write")
                            .isEqualTo(model.entrySet().stream()
                                    .map(Object::toString)
                                    .collect(joining(" ")));
                }
            });
        }
    }

    static LongStream seeds() {
        return LongStream.rangeClosed(1, Integer.getInteger("shared.seeds", 2));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void noWriteIsLostAndNoRowIsLeft(long seed, @TempDir Path root) throws IOException {
        try (SharedStage hosts = new SharedStage(root, seed)) {
            new Run(hosts, seed).run();
        }
    }
}
