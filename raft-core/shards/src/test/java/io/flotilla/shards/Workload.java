package io.flotilla.shards;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.GroupCaller;
import io.flotilla.Outcome;
import io.flotilla.history.EventType;
import io.flotilla.history.Function;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Appends unique items to lists, reads them, lists their keys, and checks what comes back. */
final class Workload {
    static final List<String> KEYS =
            IntStream.range(0, 60).mapToObj(i -> "key" + i).toList();

    private static final Duration TIMEOUT = Duration.ofSeconds(8);

    /** One append. */
    static final class Append {
        final String key;
        final String item;
        /** When it was acknowledged; the maximum if it was not. */
        long ackedMs = Long.MAX_VALUE;

        boolean refused;
        boolean mayBeLost;

        Append(String key, String item) {
            this.key = key;
            this.item = item;
        }
    }

    final List<Append> appends = new ArrayList<>();

    int listings;
    int readsAfterRepair;

    private final ShardScheduler time;
    private final SplittableRandom random;
    private final List<String> violations = new ArrayList<>();
    private ListHistory history = new ListHistory(1, Set.of(), Set.of());
    private int repairs;
    private long processes;

    Workload(ShardScheduler time, SplittableRandom random) {
        this.time = time;
        this.random = random;
    }

    void operate(Shards shards) {
        String key = KEYS.get(random.nextInt(KEYS.size()));
        int choice = random.nextInt(200);
        if (choice == 0) {
            list(shards, null, time.nowMs(), new TreeSet<>());
        } else if (choice < 100) {
            read(key, () -> shards.read(Lists.bytes(key), new byte[0], TIMEOUT));
        } else {
            append(shards, key);
        }
    }

    /** Checks the content of one list against the appends that were acknowledged by some time. */
    void checkList(String key, String content, long byMs, String what) {
        List<String> items = ListHistory.items(content);
        assertThat(items).as("%s of %s: nothing is repeated", what, key).doesNotHaveDuplicates();
        assertThat(items)
                .as("%s of %s: nothing is lost", what, key)
                .containsAll(itemsOf(key, each -> each.ackedMs < byMs && !each.mayBeLost));
        assertThat(itemsOf(key, each -> !each.refused))
                .as("%s of %s: nothing that was refused is applied", what, key)
                .containsAll(items);
    }

    /** Reads every key from one group, as routers with outdated maps would. */
    void readAllFrom(GroupCaller caller, long group) {
        for (String key : KEYS) {
            read(
                    key,
                    () -> caller.query(group, Envelope.user(Lists.bytes(key), new byte[0]), TIMEOUT)
                            .thenApply(Envelope::open)); // it throws for a refusal
        }
    }

    /** Checks the history so far, and begins a new one. Call it while all hosts are stopped. */
    void onRepair() {
        checkHistory();
        Set<String> acknowledged = new HashSet<>();
        Set<String> undecided = new HashSet<>();
        appends.stream()
                .filter(each -> !each.refused)
                .forEach(each -> (each.ackedMs < Long.MAX_VALUE ? acknowledged : undecided).add(each.item));
        history = new ListHistory(processes + 1, acknowledged, undecided);
        repairs++;
    }

    /** Checks the listings and the failures so far. */
    void checkCalls() {
        assertThat(violations).isEmpty();
    }

    /** Checks the history since the last repair. */
    void checkHistory() {
        checkCalls();
        if (repairs == 0) {
            history.check("from the start");
        } else {
            readsAfterRepair += history.check("after repair " + repairs);
        }
    }

    private List<String> itemsOf(String key, Predicate<Append> wanted) {
        return appends.stream()
                .filter(each -> each.key.equals(key) && wanted.test(each))
                .map(each -> each.item)
                .toList();
    }

    private void append(Shards shards, String key) {
        long process = ++processes;
        Append append = new Append(key, process + ",");
        appends.add(append);
        record(process, EventType.INVOKE, Function.APPEND, key, append.item);
        var unused = shards.propose(Lists.bytes(key), Lists.bytes(append.item), TIMEOUT)
                .whenComplete((result, failure) -> {
                    if (failure == null) {
                        append.ackedMs = time.nowMs();
                    } else if (ShardCalls.cause(failure) instanceof FlotillaException known
                            && known.outcome() != Outcome.APPLIED) {
                        append.refused = known.outcome() == Outcome.NOT_APPLIED;
                    } else {
                        violations.add("an append has failed with " + failure);
                    }
                    EventType end = failure == null ? EventType.OK : append.refused ? EventType.FAIL : EventType.INFO;
                    record(process, end, Function.APPEND, key, append.item);
                });
    }

    private void read(String key, Supplier<CompletableFuture<byte @Nullable []>> call) {
        long process = ++processes;
        record(process, EventType.INVOKE, Function.READ, key, "");
        var unused = call.get()
                .whenComplete((list, failure) -> record(
                        process,
                        failure == null ? EventType.OK : EventType.FAIL,
                        Function.READ,
                        key,
                        list == null ? "" : new String(list, UTF_8)));
    }

    private void list(Shards shards, byte @Nullable [] from, long startMs, Set<String> seen) {
        var unused = shards.keys(from, 1 + random.nextInt(5), TIMEOUT).thenAccept(page -> {
            for (byte[] key : page.keys()) {
                if (!seen.add(new String(key, UTF_8))) {
                    violations.add("a listing has a key twice");
                }
            }
            if (page.next() != null) {
                time.schedule(
                        random.nextInt(100), () -> list(shards, Objects.requireNonNull(page.next()), startMs, seen));
            } else {
                listings++;
                appends.stream()
                        .filter(each -> each.ackedMs < startMs && !each.mayBeLost && !seen.contains(each.key))
                        .forEach(each -> violations.add("a listing lacks " + each.key));
            }
        });
    }

    private void record(long process, EventType type, Function function, String key, String value) {
        history.add(process, type, function, key, value, time.nowMs());
    }
}
