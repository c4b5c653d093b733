package io.flotilla.shards.host;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.ReplicaRole;
import io.flotilla.shards.PartitionMachine;
import io.flotilla.shards.ShardStatus.Range;
import io.flotilla.shards.client.StatusReader;
import io.flotilla.shards.format.Envelope;
import io.flotilla.shards.format.Opcode;
import io.flotilla.shards.format.Ranges;
import io.flotilla.shards.format.ResizePlanner;
import io.flotilla.shards.format.ShardIds;
import io.flotilla.shards.format.ShardMap;
import io.flotilla.shards.format.ShardState;
import io.flotilla.shards.inspection.Inspection;
import io.flotilla.shards.machine.LeaderTask;
import io.flotilla.shards.partition.HiddenTotals;
import io.flotilla.statemachine.LeaderAware;
import io.flotilla.statemachine.Meters;
import io.flotilla.statemachine.TimedStateMachine;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What one host knows about the state of the shards, from its own replicas. Thread safe, and wakes no group. */
public final class ShardHealth {
    /** Longer than an election, or the creation of a group. */
    private static final long STALLED_MS = 10_000;

    private static final int NAMED_RANGES = 16;
    private static final int MAX_GROUP_WARNINGS = 10;

    /** A group that this host leads. */
    private record Led(long group, ShardState state, HiddenTotals totals) {}

    private final Supplier<NodeHost> host;
    private final Supplier<List<String>> buildWarnings;
    /** By group: the task that moves keys while the local replica leads. */
    private final Map<Long, LeaderTask> tasks = new ConcurrentSkipListMap<>();
    /** By group with keys: all tasks of the local replica. */
    private final Map<Long, ShardTasks> shards = new ConcurrentSkipListMap<>();

    private final Set<String> warnings = new ConcurrentSkipListSet<>();

    /** @param host throws a {@link FlotillaException} while there is none */
    public ShardHealth(Supplier<NodeHost> host, Supplier<List<String>> buildWarnings) {
        this.buildWarnings = buildWarnings;
        this.host = host;
    }

    public LeaderTask watch(long group, LeaderTask task) {
        tasks.put(group, task);
        return task;
    }

    public ShardTasks watch(long group, ShardTasks all) {
        watch(group, all.moves());
        shards.put(group, all);
        return all;
    }

    public PartitionMachine inspect(PartitionMachine machine) {
        for (Class<?> ignored : List.of(TimedStateMachine.class, LeaderAware.class)) {
            if (ignored.isInstance(machine)) {
                warnings.add(machine.getClass().getName() + " implements " + ignored.getSimpleName()
                        + ", which the shards never call; use Partition.setTimer, an EventSink or plain groups");
            }
        }
        return machine;
    }

    public List<String> warnings() {
        List<String> lines = new ArrayList<>(warnings);
        lines.addAll(buildWarnings.get());
        localMap()
                .filter(map -> !map.leftBehind.isEmpty())
                .ifPresent(map ->
                        lines.add(map.leftBehind.size() + " partitions are too large to move; see flotilla shards"));
        shards.values().stream()
                .map(all -> all.upgrade().warning())
                .filter(line -> !line.isEmpty())
                .findFirst()
                .ifPresent(lines::add);
        List<Led> led = led();
        if (led.stream().anyMatch(each -> each.totals.usesMessages && each.state.inDoubt)) {
            lines.add(StatusReader.MESSAGES_IN_DOUBT);
        }
        long returned =
                led.stream().mapToLong(each -> each.totals.returnedMessages).sum();
        if (returned > 0) {
            lines.add(StatusReader.describeReturned(returned));
        }
        if (led.stream().anyMatch(each -> each.totals.events > 0)
                && shards.values().stream().anyMatch(all -> all.events().isPaused())) {
            lines.add("events wait, because this server's application has paused their delivery, or is still starting");
        }
        long large =
                led.stream().mapToLong(each -> each.state.largeHashes.size()).sum();
        if (large > 0) {
            lines.add(StatusReader.describeLarge(large) + "; flotilla shards names them");
        }
        led.stream()
                .flatMap(each -> warningsOf(each.group))
                .limit(MAX_GROUP_WARNINGS)
                .forEach(lines::add);
        return lines;
    }

    public List<Problem> problems() {
        List<Problem> problems = new ArrayList<>();
        localMap().ifPresent(map -> {
            if (map.needsSurvivors() && map.survivors.hostIds().isEmpty()) {
                problems.add(
                        Problem.of(
                                ProblemKind.RECOVERY_PENDING,
                                "the repaired shards serve nothing until their survivors are named; see flotilla shards --survivors"));
            } else if (map.isInFirstReconciliation()) {
                problems.add(Problem.of(
                        ProblemKind.RECONCILING,
                        "the first shards are being created; if this lasts, see flotilla shards"));
            } else if (map.needsReconciliation()) {
                problems.add(Problem.of(
                        ProblemKind.RECONCILING,
                        "the shards are being reconciled; if this lasts, see flotilla shards"));
            } else if (!map.lost().isEmpty()) {
                problems.add(Problem.of(ProblemKind.DATA_LOST, "the shards have lost keys; see flotilla shards"));
            }
        });
        tasks.forEach((group, task) -> {
            String obstacle = task.obstacleFor(STALLED_MS);
            if (!obstacle.isEmpty()) {
                problems.add(Problem.ofGroup(
                        ProblemKind.SHARD_WORK_WAITS,
                        group,
                        "the work of group " + group + " on the shards waits: " + obstacle));
            }
        });
        shards.forEach((group, all) -> Stream.of(
                        Problem.of(ProblemKind.SHARD_WORK_WAITS, all.adoption().obstacleFor(STALLED_MS)),
                        Problem.of(ProblemKind.WRONG_BUILD, all.wrongBuild().problem()),
                        Problem.of(ProblemKind.EVENTS_WAIT, all.events().problem()),
                        Problem.of(ProblemKind.MESSAGES_WAIT, all.messages().problem()))
                .filter(found -> !found.text().isEmpty())
                .forEach(found ->
                        problems.add(Problem.ofGroup(found.kind(), group, "group " + group + ": " + found.text()))));
        shards.values().stream() // all groups of a server share one instance
                .findFirst()
                .ifPresent(all -> problems.addAll(all.handlerHost().slowCalls().problems()));
        return problems;
    }

    public List<String> pendingWork() {
        return localMap()
                .filter(map -> !map.isSettled() && !map.needsReconciliation())
                .map(map -> map.isNew()
                        ? "the first shards are being created"
                        : "the shards are being resized to " + map.wanted + " groups; see flotilla shards")
                .stream()
                .toList();
    }

    /** Describes the hashes that each group serves after the last finished move; empty without a local map. */
    public Map<Long, String> keysByGroup() {
        Map<Long, List<Range>> ranges = new TreeMap<>();
        localMap()
                .ifPresent(map -> map.routes.forEach((from, to, group) -> {
                    if (ShardIds.isShard(group)) {
                        ranges.computeIfAbsent(group, any -> new ArrayList<>()).add(new Range(from, to));
                    }
                }));
        Map<Long, String> texts = new TreeMap<>();
        ranges.forEach((group, own) -> texts.put(group, describe(own)));
        return texts;
    }

    private static String describe(List<Range> ranges) {
        long hashes = ranges.stream().mapToLong(each -> each.to() - each.from()).sum();
        return String.format(Locale.ROOT, "%.1f %% of the keys, with the hashes ", 100.0 * hashes / Ranges.END)
                + ranges.stream()
                        .limit(NAMED_RANGES)
                        .map(each -> String.format(Locale.ROOT, "%08x-%08x", each.from(), each.to() - 1))
                        .collect(Collectors.joining(" "))
                + (ranges.size() > NAMED_RANGES ? " and " + (ranges.size() - NAMED_RANGES) + " more ranges" : "");
    }

    public void register(Meters meters) {
        gauge(meters, "groups", "Groups with keys", map -> map.groups.size());
        gauge(meters, "wanted.groups", "The target of the last resize", map -> map.wanted);
        gauge(
                meters,
                "remaining.ratio",
                "The share of the hashes that a resize must still move",
                map -> ResizePlanner.remaining(map) / (double) Ranges.END);
        gauge(
                meters,
                "lost.ranges",
                "Ranges of keys without a replica",
                map -> map.lost().size());
        gauge(
                meters,
                "reconciling",
                "1 while the groups compare what they hold",
                map -> map.needsReconciliation() ? 1 : 0);
        meters.gauge(
                "flotilla.shards.events.pending",
                "Undelivered events of the groups that this server leads",
                () -> sumOfLed(totals -> totals.events));
        meters.gauge(
                "flotilla.shards.timers.pending",
                "Timers of the groups that this server leads",
                () -> sumOfLed(totals -> totals.timers));
        meters.gauge(
                "flotilla.shards.messages.pending",
                "Undelivered messages of the groups that this server leads",
                () -> sumOfLed(totals -> totals.messages));
        meters.gauge(
                "flotilla.shards.messages.returned",
                "Undeliverable messages that the groups of this leader keep",
                () -> sumOfLed(totals -> totals.returnedMessages));
        meters.gauge(
                "flotilla.shards.messages.rejected",
                "Rejected messages that did not return, in the groups that this server leads",
                () -> sumOfLed(totals -> totals.handledRejections));
        oldest(meters, "timers.overdue", "How late the first due timer is", Inspection.Oldest::timerMs);
        oldest(meters, "events.oldest", "The age of the oldest undelivered event", Inspection.Oldest::eventMs);
        oldest(meters, "messages.oldest", "The age of the oldest undelivered message", Inspection.Oldest::messageMs);
    }

    private void oldest(Meters meters, String name, String description, ToDoubleFunction<Inspection.Oldest> ms) {
        meters.gauge(
                "flotilla.shards." + name + ".seconds", description + ", in the groups that this server leads", () -> {
                    try {
                        return readLed().stream()
                                        .mapToDouble(each ->
                                                ms.applyAsDouble((Inspection.Oldest) Objects.requireNonNull(
                                                        host.get().staleRead(each.group, Inspection.Query.OLDEST))))
                                        .max()
                                        .orElse(0)
                                / 1_000;
                    } catch (FlotillaException e) {
                        return Double.NaN;
                    }
                });
    }

    private Stream<String> warningsOf(long group) {
        try {
            return ((List<?>) Objects.requireNonNull(host.get().staleRead(group, Inspection.Query.WARNINGS)))
                    .stream().map(line -> "group " + group + ": " + line);
        } catch (FlotillaException e) {
            return Stream.empty();
        }
    }

    private double sumOfLed(ToDoubleFunction<HiddenTotals> value) {
        try {
            return readLed().stream()
                    .mapToDouble(each -> value.applyAsDouble(each.totals))
                    .sum();
        } catch (FlotillaException e) {
            return Double.NaN;
        }
    }

    /** Empty while a replica cannot be read. */
    private List<Led> led() {
        try {
            return readLed();
        } catch (FlotillaException e) {
            return List.of();
        }
    }

    private List<Led> readLed() {
        NodeHost open = host.get();
        return open.info().groups().stream()
                .filter(replica -> ShardIds.isShard(replica.groupId()) && replica.replicaRole() == ReplicaRole.LEADER)
                .map(replica -> new Led(
                        replica.groupId(),
                        ShardState.decode(readLocal(replica.groupId(), Opcode.STATE)),
                        HiddenTotals.decode(readLocal(replica.groupId(), Opcode.TOTALS))))
                .toList();
    }

    private byte @Nullable [] readLocal(long group, Opcode query) {
        return Envelope.open((byte[]) host.get().staleRead(group, query.toBytes()));
    }

    private void gauge(Meters meters, String name, String description, ToDoubleFunction<ShardMap> value) {
        meters.gauge(
                "flotilla.shards." + name,
                description,
                () -> localMap()
                        .filter(map -> !map.isNew())
                        .map(value::applyAsDouble)
                        .orElse(Double.NaN));
    }

    /** Empty unless a voter of the map serves here. Followers count, so that a change of leader hides nothing. */
    private Optional<ShardMap> localMap() {
        try {
            ReplicaRole role = host.get().info(ShardIds.MAP_GROUP).replicaRole();
            return role != ReplicaRole.LEADER && role != ReplicaRole.FOLLOWER
                    ? Optional.empty()
                    : Optional.of(ShardMap.decode(readLocal(ShardIds.MAP_GROUP, Opcode.STATE)));
        } catch (FlotillaException e) {
            return Optional.empty();
        }
    }
}
