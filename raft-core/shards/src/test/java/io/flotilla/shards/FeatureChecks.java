package io.flotilla.shards;

import static io.flotilla.shards.Lists.bytes;
import static io.flotilla.shards.ShardStage.TIMEOUT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.rocksdb.ReadView;
import io.flotilla.shards.format.ShardItem;
import io.flotilla.shards.operator.ShardInspector;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** The sink of {@link FeatureLists}, and the invariants of its timers, events and lookup tables in one cluster. */
final class FeatureChecks {
    static final String ONCE = "each timer fires once";
    static final String NEVER_EARLY = "no timer is early";
    static final String TIMER_ORDER = "a key's timers fire in the order of their deadlines";
    static final String ONLY_ITS_KEY = "a failing event holds back only its key";
    static final String NO_LOSS = "no event is lost";
    static final String IN_ORDER = "first deliveries are in order";
    static final String HANDLED_LATE = "the handler gets only an event that has kept failing";
    static final String SKIPPED = "a skipped event is gone";
    static final String DATE = "a date is a leader's clock during the call";
    static final String CLEARED = "clear leaves no row";

    /** The hosts' wall clocks differ by whole days. */
    private static final long DAY_MS = Duration.ofDays(1).toMillis();

    private static final Duration UNDELIVERABLE_AFTER = Duration.ofMillis(700);

    /** The sink's failure for the events that it never accepts. */
    private static final class Malformed extends IOException {
        private static final long serialVersionUID = 1;
    }

    /** Whether every call of the sink fails or hangs. */
    boolean sinkIsDown;
    /** The key for whose events it fails; empty for none. */
    String refusedKey = "";

    /** See {@link FeatureLists}. Set it before the hosts start. */
    boolean echoes;

    /** Whether some do. */
    boolean sinkIsFlaky = true;

    private final ShardStage cluster;
    private final Workload workload;
    private final SplittableRandom random;
    private final Consumer<String> count;
    private final List<String> violations = new ArrayList<>();
    /** The position of each event's first delivery, by its payload. */
    private final Map<String, Integer> delivered = new HashMap<>();

    private final Map<String, String> payloadsById = new HashMap<>();
    /** When the sink first got each event, by its id. */
    private final Map<String, Long> offeredMs = new HashMap<>();
    /** The payloads of the events that an operator has tried to skip. Only they may be lost or overtaken. */
    private final Set<String> givenUp = new HashSet<>();
    /** The workload's time when this cluster's began. */
    private long originMs;

    FeatureChecks(ShardStage cluster, Workload workload, SplittableRandom random, Consumer<String> count) {
        this.cluster = cluster;
        this.workload = workload;
        this.random = random;
        this.count = count;
        cluster.machines = () -> new FeatureLists(this::onTimer, this::onClear, this::onDate, echoes);
        cluster.skewMs = id -> ShardStage.HOSTS.indexOf(id) * DAY_MS;
        cluster.sink = this::deliver;
        cluster.adjust = builder -> builder.undeliverableEvents(UNDELIVERABLE_AFTER, this::onUndeliverable);
    }

    /** The checks of a cluster that is restored from a backup which has just ended. */
    FeatureChecks continueIn(ShardStage restored) {
        FeatureChecks next = new FeatureChecks(restored, workload, random.split(), count);
        next.echoes = echoes;
        next.delivered.putAll(delivered);
        next.givenUp.addAll(givenUp);
        next.payloadsById.putAll(payloadsById);
        next.originMs = cluster.stage.nowMs();
        return next;
    }

    /** Starts to skip one pending event. The refused key keeps its last one, for {@link #checkOtherKeys}. */
    void skipAnyEvent(ShardInspector inspector) {
        var unused = inspector.backlog(null, 20, ShardRun.SHORT).thenAccept(backlog -> {
            List<ShardItem> events = new ArrayList<>(backlog.items().stream()
                    .map(ShardInspector.Found::item)
                    .filter(item -> item.kind() == ShardItem.Kind.EVENT)
                    .toList());
            events.stream()
                    .filter(item -> Arrays.equals(item.key(), bytes(refusedKey)))
                    .reduce((first, last) -> last)
                    .ifPresent(events::remove);
            if (!events.isEmpty()) {
                String id = new String(events.get(random.nextInt(events.size())).name(), UTF_8);
                var unusedSkip = inspector
                        .find(id, ShardRun.SHORT)
                        .thenAccept(found -> cluster.scheduler.schedule(
                                random.nextInt(1 << random.nextInt(11)), () -> skip(inspector, found)));
            }
        });
    }

    void checkTables(long group, ReadView store) {
        String difference = LookupTables.difference(store);
        if (!difference.isEmpty()) {
            violations.add(LookupTables.INVARIANT + ", but in group " + group + " " + difference);
        }
    }

    void check() {
        assertThat(violations).isEmpty();
    }

    /** Call it without faults and load, while the sink still refuses its key. */
    void checkOtherKeys() {
        sinkIsFlaky = false;
        ShardInspector inspector = ShardInspector.of(cluster.stage.host("h1"), cluster.scheduler);
        for (long endMs = cluster.stage.nowMs() + 60_000;
                cluster.await(inspector.backlog(null, 250, TIMEOUT)).items().stream()
                        .map(ShardInspector.Found::item)
                        .anyMatch(item ->
                                item.kind() == ShardItem.Kind.EVENT && !Arrays.equals(item.key(), bytes(refusedKey)));
                cluster.stage.runFor(3_000)) {
            assertThat(cluster.stage.nowMs()).as(ONLY_ITS_KEY).isLessThan(endMs);
        }
    }

    /** Call it without faults and load. It waits until no timer, event or request id is left. */
    void audit() {
        sinkIsDown = false;
        sinkIsFlaky = false;
        refusedKey = "";
        long endMs = cluster.stage.nowMs() + 3 * Workload.RETENTION.toMillis();
        while (pending() > 0 && cluster.stage.nowMs() < endMs) {
            cluster.stage.runFor(5_000);
        }
        check();
        Shards shards = cluster.on("h2");
        for (String key : Workload.KEYS) {
            byte[] notes = cluster.await(shards.read(bytes(key), FeatureLists.TIMERS, TIMEOUT));
            audit(key, cluster.read(shards, key), new String(Objects.requireNonNull(notes), UTF_8));
        }
        assertThat(pending()).as("timers, events and request ids are deleted").isZero();
    }

    private long pending() {
        return cluster.awaitSettled().groups().stream()
                .map(ShardStatus.Group::hidden)
                .mapToLong(each -> each == null ? 0 : each.timers() + each.events() + each.requestIds())
                .sum();
    }

    private void audit(String key, String list, String notes) {
        List<String> ends = notes.isEmpty() ? List.of() : List.of(notes.split(";", 0));
        assertThat(ends.stream()
                        .filter(end -> !FeatureLists.isEcho(end))
                        .map(end -> end.substring(0, end.indexOf('='))))
                .as("%s in %s, unless it is cancelled", ONCE, key)
                .containsExactlyInAnyOrderElementsOf(FeatureLists.itemsWithFeatures(list));
        List<String> fired = ends.stream()
                .filter(end -> end.endsWith("=fired"))
                .map(end -> end.substring(0, end.indexOf('=')))
                .toList();
        assertThat(fired.stream()
                        .filter(item -> fired.indexOf(FeatureLists.echoOf(item)) >= 0
                                && fired.indexOf(FeatureLists.echoOf(item)) < fired.indexOf(item)))
                .as("%s in %s", TIMER_ORDER, key)
                .isEmpty();
        StringBuilder before = new StringBuilder();
        List<Integer> positions = new ArrayList<>();
        for (String item : ListHistory.items(list)) {
            before.append(item);
            if (FeatureLists.usesFeatures(item)) {
                positionOf(FeatureLists.eventOf(before.toString(), item)).ifPresent(positions::add);
                if (fired.contains(item)) {
                    var unused = positionOf(FeatureLists.eventOfTimer(item));
                }
                count.accept(fired.contains(item) ? "fired timer" : "cancelled timer");
            }
        }
        assertThat(positions).as("%s in %s", IN_ORDER, key).isSorted();
    }

    /** Empty for an event that was given up. */
    private Optional<Integer> positionOf(String event) {
        if (givenUp.contains(event)) {
            return Optional.empty();
        }
        assertThat(delivered.containsKey(event)).as("%s: %s", NO_LOSS, event).isTrue();
        return Optional.ofNullable(delivered.get(event));
    }

    /** Only a quorum repair may bring the event back. */
    private void skip(ShardInspector inspector, ShardInspector.Found found) {
        ShardItem event = found.item();
        int repairs = workload.repairs();
        givenUp.add(new String(event.start(), UTF_8));
        var unused = inspector.skip(found, ShardRun.SHORT).thenAccept(skipped -> {
            count.accept(skipped ? "skipped event" : "late skip");
            if (skipped) {
                var unusedCheck = inspector
                        .key(event.key(), null, Shards.MAX_PAGE_KEYS, TIMEOUT)
                        .thenAccept(contents -> {
                            if (repairs == workload.repairs()
                                    && contents.items().stream()
                                            .anyMatch(item -> item.kind() == ShardItem.Kind.EVENT
                                                    && Arrays.equals(item.name(), event.name()))) {
                                violations.add(SKIPPED + ", but group " + contents.group() + " has "
                                        + new String(event.start(), UTF_8));
                            }
                        });
            }
        });
    }

    /** A step that sets the clock can be delayed until it times out, and the dates are then behind by that much. */
    private void onDate(String item, Partition partition) {
        long dateMs = partition.now().toEpochMilli() % DAY_MS;
        long startMs = workload.startMsOf(item) - originMs;
        count.accept("date");
        if (dateMs < startMs - ShardStage.LIMITS.step().toMillis() || dateMs > cluster.stage.nowMs() + 2) {
            violations.add(
                    DATE + ", but " + item + " from " + startMs + " ms has " + dateMs + " at " + cluster.stage.nowMs());
        }
    }

    private void onClear(int rowsLeft) {
        count.accept("clear");
        if (rowsLeft > 0) {
            violations.add(CLEARED + ", but " + rowsLeft + " are left");
        }
    }

    /** It takes only malformed events, and sometimes fails. The other events must then still reach the sink. */
    private void onUndeliverable(Event event, Throwable failure) throws IOException {
        long nowMs = cluster.stage.nowMs();
        long waitedMs = nowMs - offeredMs.getOrDefault(event.id(), nowMs);
        if (waitedMs < UNDELIVERABLE_AFTER.toMillis() || (failure instanceof Malformed && !isMalformed(event))) {
            violations.add(HANDLED_LATE + ", but it gets " + event.id() + " after " + waitedMs + " ms with " + failure);
        }
        if (!(failure instanceof Malformed) || (sinkIsFlaky && random.nextInt(4) == 0)) {
            count.accept("failed handler");
            throw new IOException("the handler leaves this event to the sink");
        }
        count.accept("undeliverable event");
        accept(event);
    }

    private static boolean isMalformed(Event event) {
        return Arrays.hashCode(event.payload()) % 199 == 0;
    }

    private void onTimer(String item) {
        long waitedMs = originMs + cluster.stage.nowMs() - workload.startMsOf(item);
        if (waitedMs < FeatureLists.delayMs(item)) {
            violations.add(NEVER_EARLY + ", but " + item + " fired after " + waitedMs + " ms");
        }
    }

    /** It may fail after a part of the batch, or accept the batch long after its timeout. */
    private CompletableFuture<Boolean> deliver(EventBatch batch) throws IOException {
        List<Event> events = batch.events();
        events.forEach(event -> offeredMs.putIfAbsent(event.id(), cluster.stage.nowMs()));
        if (events.stream().anyMatch(event -> event.keyText().equals(refusedKey))) {
            count.accept("refused key");
            throw new IOException("the sink refuses this key");
        } else if (!sinkIsDown && events.stream().anyMatch(FeatureChecks::isMalformed)) {
            throw new Malformed();
        }
        CompletableFuture<Boolean> done = new CompletableFuture<>();
        int choice = sinkIsDown ? random.nextInt(2) : sinkIsFlaky ? random.nextInt(30) : 3;
        if (choice == 0) {
            events.subList(0, sinkIsDown ? 0 : random.nextInt(events.size())).forEach(this::accept);
            count.accept("failed sink");
            throw new IOException("the sink is down");
        } else if (choice == 1) {
            count.accept("hung sink");
        } else {
            cluster.scheduler.schedule(random.nextInt(choice == 2 ? 5_000 : 20), () -> {
                events.forEach(this::accept);
                done.complete(true);
            });
        }
        return done;
    }

    private void accept(Event event) {
        String payload = new String(event.payload(), UTF_8);
        String earlier = payloadsById.putIfAbsent(event.id(), payload);
        if (earlier != null && !earlier.equals(payload)) {
            violations.add("two events have the id " + event.id());
        } else if (payload.startsWith("x")) {
            violations.add("a command that was undone has emitted " + payload);
        }
        delivered.putIfAbsent(payload, delivered.size());
        count.accept(earlier == null ? "event" : "repeated event");
    }
}
