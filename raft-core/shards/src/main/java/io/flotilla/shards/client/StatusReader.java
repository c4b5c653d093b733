package io.flotilla.shards.client;

import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.shards.ShardStatus;
import io.flotilla.shards.format.BacklogQuery;
import io.flotilla.shards.format.BusyKeys;
import io.flotilla.shards.format.Failures;
import io.flotilla.shards.format.ItemPage;
import io.flotilla.shards.format.Opcode;
import io.flotilla.shards.format.Ranges;
import io.flotilla.shards.format.Report;
import io.flotilla.shards.format.ResizePlanner;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.format.ShardIds;
import io.flotilla.shards.format.ShardMap;
import io.flotilla.shards.format.ShardState;
import io.flotilla.shards.format.ShardState.Role;
import io.flotilla.shards.format.Wire;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Builds a {@link ShardStatus} from the map and from the groups that answer. */
public final class StatusReader {
    public static final String MESSAGES_IN_DOUBT =
            "a quorum repair, or a restore without a consistent cut, may have lost or repeated messages between keys;"
                    + " check the application's totals, and then run flotilla shards --acknowledge-repair";

    private static final int NAMED_HASHES = 20;
    private static final int KEYS_PER_HASH = 4;

    private record Answer(
            @Nullable ShardState state,
            long bytes,
            ProblemKind kind,
            String problem,
            ShardStatus.@Nullable Hidden hidden,
            boolean usesMessages,
            List<String> warnings) {}

    private StatusReader() {}

    public static CompletableFuture<ShardStatus> read(ShardCalls calls, Report mapReport) {
        ShardMap map = ShardMap.decode(mapReport.state());
        Map<Long, CompletableFuture<Answer>> asked = new TreeMap<>();
        for (long id : map.groups) {
            asked.put(
                    id,
                    calls.report(id)
                            .thenCompose(report -> withBusyKeys(calls, id, report))
                            .handle((report, failure) -> failure == null
                                    ? new Answer(
                                            ShardState.decode(report.state()),
                                            report.bytes(),
                                            report.obstacleKind(),
                                            report.obstacle(),
                                            report.hidden(),
                                            report.usesMessages(),
                                            report.allWarnings().stream()
                                                    .map(line -> "group " + id + ": " + line)
                                                    .toList())
                                    : new Answer(
                                            null,
                                            -1,
                                            ProblemKind.SHARD_UNAVAILABLE,
                                            "it does not answer: " + Failures.describe(failure),
                                            null,
                                            false,
                                            List.of())));
        }
        return CompletableFuture.allOf(asked.values().toArray(CompletableFuture<?>[]::new))
                .thenCompose(done -> {
                    Map<Long, Answer> answers = new TreeMap<>();
                    asked.forEach((id, answer) -> answers.put(id, answer.join()));
                    return namesOf(calls, map, map.leftBehind)
                            .thenCombine(
                                    namesOf(calls, map, largeHashes(answers.values())),
                                    (leftBehind, large) -> build(
                                            map, problemsOf(map, mapReport.obstacle(), leftBehind), answers, large));
                });
    }

    /** Asks as {@code flotilla events} does, so a caller that is no administrator learns no key. */
    private static CompletableFuture<Report> withBusyKeys(ShardCalls calls, long group, Report report) {
        if (report.busy().isEmpty()) {
            return CompletableFuture.completedFuture(report);
        }
        return calls.query(group, new BacklogQuery(new byte[0], 1, "", true).encode())
                .thenApply(page -> ItemPage.decode(page).items().stream()
                        .filter(BusyKeys::isItem)
                        .map(item -> "it is busy with key " + RowKeys.describe(item.key()) + ": " + item.note())
                        .toList())
                .exceptionally(refused -> List.of())
                .thenApply(named -> new Report(
                        report.state(),
                        report.bytes(),
                        report.obstacle(),
                        report.hidden(),
                        report.usesMessages(),
                        Stream.concat(report.warnings().stream(), named.stream())
                                .toList(),
                        report.obstacleKind(),
                        named.isEmpty() ? report.busy() : ""));
    }

    private static List<Long> largeHashes(Collection<Answer> answers) {
        return answers.stream()
                .map(Answer::state)
                .filter(Objects::nonNull)
                .flatMap(state -> state.largeHashes.stream())
                .toList();
    }

    /** Reads the keys as a listing does, so a caller that may not list keys learns none. */
    private static CompletableFuture<List<String>> namesOf(ShardCalls calls, ShardMap map, List<Long> hashes) {
        List<CompletableFuture<List<String>>> asked = hashes.stream()
                .limit(NAMED_HASHES)
                .map(hash -> calls.query(
                                map.routes.at(hash),
                                Opcode.LIST
                                        .writer()
                                        .bytes(RowKeys.start(hash))
                                        .number(KEYS_PER_HASH)
                                        .toBytes())
                        .thenApply(page -> namesIn(page, hash))
                        .exceptionally(refused -> List.of()))
                .toList();
        return CompletableFuture.allOf(asked.toArray(CompletableFuture<?>[]::new))
                .thenApply(done ->
                        asked.stream().flatMap(names -> names.join().stream()).toList());
    }

    private static String listOf(List<String> names, int total) {
        return names.isEmpty() ? "" : ": " + String.join(", ", names) + (names.size() < total ? ", ..." : "");
    }

    private static List<String> namesIn(byte[] page, long hash) {
        Wire.Reader in = new Wire.Reader(page);
        in.unsignedByte();
        in.bytes();
        List<String> names = new ArrayList<>();
        while (in.hasMore()) {
            byte[] key = in.bytes();
            if (RowKeys.hash(key) == hash) {
                names.add(RowKeys.describe(key));
            }
        }
        return names;
    }

    private static ShardStatus build(
            ShardMap map, List<Problem> problems, Map<Long, Answer> answers, List<String> large) {
        List<ShardStatus.Group> groups = new ArrayList<>();
        boolean settled = map.isSettled();
        for (Map.Entry<Long, Answer> each : answers.entrySet()) {
            long id = each.getKey();
            ShardState state = each.getValue().state;
            Ranges owned = state == null ? Ranges.EMPTY.with(map.routes.of(id), Ranges.IN) : state.owned;
            groups.add(new ShardStatus.Group(
                    id,
                    owned.of(Ranges.IN),
                    share(owned.sizeOf(Ranges.IN)),
                    each.getValue().bytes,
                    each.getValue().hidden));
            if (state != null && !state.isReconciled()) {
                problems.add(Problem.ofGroup(
                        ProblemKind.RECONCILING,
                        id,
                        "group " + id + " was repaired or restored, and serves nothing until it is reconciled"));
            }
            // The map was read first, so a group with a higher number shows that it is out of date.
            settled &= state != null && state.isReconciled() && state.move <= map.number;
            if (!each.getValue().problem.isEmpty()) {
                problems.add(Problem.ofGroup(each.getValue().kind, id, "group " + id + ": " + each.getValue().problem));
            }
        }
        ShardMap.Move move = map.move;
        ShardState source = move == null ? null : Objects.requireNonNull(answers.get(move.source())).state;
        long given = source != null && source.isIn(map.number, Role.SOURCE) ? source.given - source.low : 0;
        return new ShardStatus(
                map.wanted,
                settled,
                share(Math.max(0, ResizePlanner.remaining(map) - given)),
                groups,
                move == null
                        ? null
                        : new ShardStatus.Move(
                                move.source(),
                                move.target(),
                                move.range(),
                                given
                                        / (double) (move.range().to()
                                                - move.range().from())),
                map.leftBehind,
                map.lost(),
                problems.stream().map(Problem::text).toList(),
                warningsOf(answers.values(), large),
                problems);
    }

    public static String describeLarge(long count) {
        return count + " keys have grown too large to move in a resize; shrink them";
    }

    public static String describeReturned(long count) {
        return count + " undeliverable messages have returned to their senders; see flotilla events";
    }

    private static List<String> warningsOf(Collection<Answer> answers, List<String> largeKeys) {
        List<String> warnings = new ArrayList<>();
        if (answers.stream().anyMatch(Answer::usesMessages)
                && answers.stream().anyMatch(each -> each.state != null && each.state.inDoubt)) {
            warnings.add(MESSAGES_IN_DOUBT);
        }
        long returned = answers.stream()
                .mapToLong(each -> each.hidden == null ? 0 : each.hidden.returnedMessages())
                .sum();
        if (returned > 0) {
            warnings.add(describeReturned(returned));
        }
        int large = largeHashes(answers).size();
        if (large > 0) {
            warnings.add(describeLarge(large) + listOf(largeKeys, large));
        }
        answers.forEach(each -> warnings.addAll(each.warnings));
        return warnings;
    }

    private static List<Problem> problemsOf(ShardMap map, String obstacle, List<String> tooLarge) {
        List<Problem> problems = new ArrayList<>();
        if (!map.lost().isEmpty()) {
            problems.add(
                    Problem.of(
                            ProblemKind.DATA_LOST,
                            map.lost().size()
                                    + " ranges have no replica on the known servers; start any other server that may have one, restore a backup, or accept the loss"));
        }
        if (map.needsReconciliation()) {
            problems.add(
                    Problem.of(ProblemKind.RECONCILING, "the groups are being reconciled, which needs all of them"));
        }
        if (map.suspension != 0 && !map.isSettled()) {
            problems.add(Problem.of(
                    ProblemKind.MOVES_SUSPENDED,
                    "the moves wait until a backup ends; if it was interrupted, they continue within a minute"));
        }
        if (!map.leftBehind.isEmpty()) {
            problems.add(Problem.of(
                    ProblemKind.KEYS_TOO_LARGE,
                    map.leftBehind.size() + " partitions are too large to move; shrink them, and resize again"
                            + listOf(tooLarge, map.leftBehind.size())));
        }
        if (!obstacle.isEmpty()) {
            boolean awaitsNames =
                    map.needsSurvivors() && map.survivors.hostIds().isEmpty();
            problems.add(Problem.ofGroup(
                    awaitsNames ? ProblemKind.RECOVERY_PENDING : ProblemKind.SHARD_WORK_WAITS,
                    ShardIds.MAP_GROUP,
                    "the map's leader waits: " + obstacle));
        }
        return problems;
    }

    private static double share(long hashes) {
        return hashes / (double) Ranges.END;
    }
}
