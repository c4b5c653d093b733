package io.flotilla.shards;

import static io.flotilla.shards.Lists.bytes;
import static io.flotilla.shards.ShardStage.TIMEOUT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.rocksdb.ReadView;
import io.flotilla.rocksdb.WriteView;
import io.flotilla.statemachine.Result;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** A cluster whose messages and commands cost simulated time, and probes that measure the delay of other keys. */
final class UnevenLoad implements AutoCloseable {
    final ShardStage cluster;

    /** While it is false, no call costs time. No state depends on it. */
    private boolean costly = true;

    private final Map<String, Long> sentMs = new TreeMap<>();
    private final Map<String, Long> arrivedMs = new HashMap<>();
    /** How many messages each key must get, except those of a fan-out. */
    private final Map<String, Long> expected = new TreeMap<>();

    private final List<CompletableFuture<?>> calls = new ArrayList<>();
    private final Shards shards;
    private final List<ShardStatus.Group> groups;

    UnevenLoad(long seed, int groupCount) {
        cluster = new ShardStage(seed, groupCount, true);
        cluster.machines = Machine::new;
        cluster.bootstrap();
        shards = Shards.of(cluster.client("web"), cluster.scheduler);
        groups = cluster.awaitSettled().groups();
    }

    long groupId(int group) {
        return groups.get(group).id();
    }

    /** Keys with a prefix, in the group at this position. */
    List<String> keys(int group, String prefix, int count) {
        return IntStream.iterate(0, i -> i + 1)
                .mapToObj(i -> prefix + i)
                .filter(key -> groups.get(group).ranges().stream().anyMatch(range -> range.contains(bytes(key))))
                .limit(count)
                .toList();
    }

    String key(int group, String prefix) {
        return keys(group, prefix, 1).get(0);
    }

    /** Sends each receiver a message that costs {@code costMs}. */
    void send(String from, List<String> receivers, int costMs) {
        if (receivers.size() == 1) {
            expected.merge(receivers.get(0), 1L, Long::sum);
        }
        calls.add(propose(from, "send " + costMs + " " + String.join(" ", receivers)));
    }

    /** Sends a message that costs nothing, and measures its delay under a name. */
    void probe(String name, String from, String to) {
        String id = name + "#" + sentMs.size();
        sentMs.put(id, cluster.stage.nowMs());
        expected.merge(to, 1L, Long::sum);
        calls.add(propose(from, "send " + id + " " + to));
    }

    /** Keeps commands of this cost outstanding until {@link #drain}. */
    void keepBusy(String key, int outstanding, int costMs) {
        for (int i = 0; i < outstanding && costly; i++) {
            var unused = propose(key, "work " + costMs)
                    .whenComplete((any, failure) -> cluster.scheduler.schedule(0, () -> keepBusy(key, 1, costMs)));
        }
    }

    /** Returns how long a command of this key takes. */
    long commandMs(String key) {
        long startMs = cluster.stage.nowMs();
        cluster.await(propose(key, "work 0"));
        return cluster.stage.nowMs() - startMs;
    }

    void awaitCommands() {
        calls.forEach(cluster::await);
        calls.clear();
    }

    /** The longest delay of the probes with this name. One that has not arrived counts until now. */
    long longestDelayMs(String name) {
        return sentMs.entrySet().stream()
                .filter(each -> each.getKey().startsWith(name + "#"))
                .mapToLong(each -> arrivedMs.getOrDefault(each.getKey(), cluster.stage.nowMs()) - each.getValue())
                .max()
                .orElseThrow();
    }

    long total(ToLongFunction<ShardStatus.Hidden> count) {
        return cluster.awaitSettled().groups().stream()
                .mapToLong(group -> count.applyAsLong(Objects.requireNonNull(group.hidden())))
                .sum();
    }

    /** Ends the costs, and checks that each message arrives once and leaves no id. */
    void drain() {
        costly = false;
        awaitCommands();
        for (int seconds = 0; total(hidden -> hidden.messages() + hidden.messageIds()) > 0; seconds++) {
            assertThat(seconds).as("the backlog ends").isLessThan(60);
            cluster.stage.runFor(1_000);
        }
        expected.forEach((key, count) -> assertThat(
                        numberOf(cluster.await(shards.read(bytes(key), new byte[0], TIMEOUT))))
                .as("the messages of %s", key)
                .isEqualTo(count));
    }

    @Override
    public void close() {
        cluster.close();
    }

    private CompletableFuture<?> propose(String key, String command) {
        return shards.propose(bytes(key), bytes(command), TIMEOUT);
    }

    private static long numberOf(byte @Nullable [] row) {
        return row == null ? 0 : ByteBuffer.wrap(row).getLong();
    }

    /** A message is a cost in milliseconds, or the id of a probe. Each key counts its messages. */
    private final class Machine implements PartitionMachine {
        @Override
        public Result update(PartitionCommand command, WriteView view) {
            Partition partition = Partition.of(view);
            List<String> words = List.of(new String(command.payload(), UTF_8).split(" ", 0));
            if (words.get(0).equals("send")) {
                words.subList(2, words.size()).forEach(to -> partition.send(bytes(to), bytes(words.get(1))));
                return Result.NONE;
            }
            String last = words.get(words.size() - 1);
            if (last.contains("#")) {
                arrivedMs.putIfAbsent(last, cluster.stage.nowMs());
            } else if (costly && !last.equals("0")) {
                cluster.work(Long.parseLong(last));
            }
            if (partition.sender() != null) {
                long count = numberOf(partition.get(new byte[0])) + 1;
                partition.put(
                        new byte[0],
                        ByteBuffer.allocate(Long.BYTES).putLong(count).array());
            }
            return Result.NONE;
        }

        @Override
        public byte @Nullable [] lookup(byte[] query, ReadView partition) {
            return partition.get(new byte[0]);
        }
    }
}
