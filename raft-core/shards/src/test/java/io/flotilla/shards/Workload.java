package io.flotilla.shards;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.GroupCaller;
import io.flotilla.Outcome;
import io.flotilla.history.EventType;
import io.flotilla.history.Function;
import io.flotilla.shards.client.BulkLoad;
import io.flotilla.shards.client.LoadShare;
import io.flotilla.shards.format.Envelope;
import io.flotilla.shards.format.Failures;
import io.flotilla.shards.format.Ranges;
import io.flotilla.statemachine.Result;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Appends unique items to lists, reads them, lists and searches their keys, and checks what comes back. */
final class Workload {
    static final List<String> KEYS =
            IntStream.range(0, 60).mapToObj(i -> "key" + i).toList();

    /** Far longer than the attempts of one request take. */
    static final Duration RETENTION = Duration.ofSeconds(40);

    static final String ONE_LOAD = "a bulk load reports each command, and runs one at a time for each key";
    static final String ONE_RESULT = "each request id applies once";
    static final String OWN_FAILURE = "a search reports each failing key once, and no other";

    private static final Duration TIMEOUT = Duration.ofSeconds(8);

    /** One append. */
    static final class Append {
        final String key;
        final String item;
        final long startMs;
        /** When it was acknowledged; the maximum if it was not. */
        long ackedMs = Long.MAX_VALUE;

        boolean refused;
        boolean mayBeLost;

        Append(String key, String item, long startMs) {
            this.startMs = startMs;
            this.key = key;
            this.item = item;
        }
    }

    /** The pages of one search. If it reports failures, its query throws for some keys. */
    private record Search(
            Shards shards, @Nullable String term, boolean reportsFailures, long startMs, Set<String> seen) {
        CompletableFuture<MatchPage<byte[]>> page(byte @Nullable [] from, int limit) {
            return reportsFailures
                    ? shards.findReportingFailures(term, FeatureLists.FAILING, from, limit, TIMEOUT)
                    : shards.find(term, new byte[0], from, limit, TIMEOUT);
        }

        boolean failsFor(String key) {
            return reportsFailures && FeatureLists.failsQuery(key);
        }
    }

    final List<Append> appends = new ArrayList<>();

    /** Whether some appends have request ids, and are those of {@link FeatureLists}. */
    boolean usesFeatures;

    /** Whether the keys have sort keys; see {@link FeatureLists}. */
    boolean hasSortKeys;

    final SortedSearches sorted;

    int loads;
    int listings;
    int searches;
    int reportedFailures;
    int repeatedRequests;
    int rejections;
    int readsAfterRepair;

    private final ShardScheduler time;
    private final SplittableRandom random;
    private final List<String> violations = new ArrayList<>();
    private final Map<String, Append> byItem = new HashMap<>();
    private final Map<String, Long> revisions = new HashMap<>();
    private ListHistory history = new ListHistory(1, Set.of(), Set.of());
    private int repairs;
    private long processes;

    Workload(ShardScheduler time, SplittableRandom random) {
        this.time = time;
        this.random = random;
        this.sorted = new SortedSearches(this, time, random, violations::add);
    }

    /** @param routers gives any client that runs */
    void operate(Supplier<Shards> routers) {
        Shards shards = routers.get();
        String key = KEYS.get(random.nextInt(KEYS.size()));
        int choice = random.nextInt(200);
        if (choice == 0) {
            list(shards, null, time.nowMs(), new TreeSet<>());
        } else if (choice < 3 && usesFeatures) {
            String term = Arrays.asList(null, FeatureLists.ANY, FeatureLists.termOf("f1,"))
                    .get(random.nextInt(3));
            search(new Search(shards, term, random.nextBoolean(), time.nowMs(), new TreeSet<>()), null);
        } else if (choice < 5 && hasSortKeys) {
            sorted.start(routers);
        } else if (choice == 5 && random.nextInt(4) == 0) {
            load(shards);
        } else if (choice < 100) {
            read(key, () -> shards.read(Lists.bytes(key), new byte[0], TIMEOUT));
        } else if (choice < 130 && usesFeatures) {
            append(key, choice < 103 ? "x" : "f", append -> proposeWithId(routers, append));
        } else {
            append(key, "", append -> shards.propose(Lists.bytes(key), Lists.bytes(append.item), TIMEOUT));
        }
    }

    /** The number of quorum repairs so far. */
    int repairs() {
        return repairs;
    }

    long startMsOf(String item) {
        return Objects.requireNonNull(byItem.get(item)).startMs;
    }

    /** Sends the requests again that were acknowledged shortly before some time. */
    List<CompletableFuture<Result>> repeatLastRequests(Shards shards, long beforeMs) {
        return appends.stream()
                .filter(each -> each.item.startsWith("f") && !each.mayBeLost)
                .filter(each -> each.ackedMs < beforeMs && each.startMs > beforeMs - 5_000)
                .map(each -> attempt(shards, each, ShardStage.TIMEOUT))
                .toList();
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

    private void append(String key, String kind, java.util.function.Function<Append, CompletableFuture<Result>> call) {
        long process = ++processes;
        Append append = new Append(key, kind + process + ",", time.nowMs());
        appends.add(append);
        byItem.put(append.item, append);
        append.refused = kind.equals("x");
        record(process, EventType.INVOKE, Function.APPEND, key, append.item);
        long earlier = revisions.getOrDefault(key, 0L);
        var unused = call.apply(append).whenComplete((result, failure) -> {
            if (kind.equals("x")) {
                rejections += failure == null && result.value() == FeatureLists.REJECTED ? 1 : 0;
            } else if (failure == null) {
                append.ackedMs = time.nowMs();
                checkRevision(append, earlier, result);
            } else if (Failures.cause(failure) instanceof FlotillaException known
                    && known.outcome() != Outcome.APPLIED) {
                append.refused = known.outcome() == Outcome.NOT_APPLIED;
            } else {
                violations.add("an append has failed with " + failure);
            }
            EventType end = append.refused ? EventType.FAIL : failure == null ? EventType.OK : EventType.INFO;
            record(process, end, Function.APPEND, key, append.item);
        });
    }

    /** @param earlier the key's highest revision when the append began, which a repair may have lost since */
    private void checkRevision(Append append, long earlier, Result result) {
        if (result.value() <= earlier) {
            violations.add("the revision of " + append.key + " has fallen from " + earlier + " to " + result.value());
        }
        revisions.merge(append.key, result.value(), Math::max);
    }

    /** Appends to a few keys in bulk. The history checks what the load reports of each append. */
    private void load(Shards shards) {
        int window = 1 + random.nextInt(6);
        int first = random.nextInt(KEYS.size() - 3);
        List<KeyedCommand<Integer>> commands = IntStream.range(0, 10)
                .mapToObj(i -> new KeyedCommand<>(KEYS.get(first + random.nextInt(3)), i))
                .toList();
        Map<Integer, CompletableFuture<Result>> ends = new TreeMap<>();
        Map<String, Integer> lastOfKey = new HashMap<>();
        Set<String> inFlight = new HashSet<>();
        Map<Integer, byte[]> items = new HashMap<>();
        BulkLoad<Integer, Result> load = new BulkLoad<>(
                commands.iterator(),
                window,
                TIMEOUT,
                time,
                new LoadShare(() -> Ranges.EMPTY, Long.MAX_VALUE),
                each -> new BulkLoad.Request<>(0, 0, left -> {
                    if (!inFlight.add(each.key())
                            || inFlight.size() > window
                            || lastOfKey.merge(each.key(), each.command(), Math::max) > each.command()) {
                        violations.add(ONE_LOAD + ", but starts " + each + " beside " + inFlight);
                    }
                    if (!ends.containsKey(each.command())) {
                        append(each.key(), "", append -> {
                            items.put(each.command(), Lists.bytes(append.item));
                            return ends.computeIfAbsent(each.command(), any -> new CompletableFuture<>());
                        });
                    }
                    return shards.propose(
                                    Lists.bytes(each.key()), Objects.requireNonNull(items.get(each.command())), left)
                            .whenComplete((any, failure) -> inFlight.remove(each.key()));
                }),
                (each, result) ->
                        Objects.requireNonNull(ends.get(each.command())).complete(result));
        drive(load, report -> {
            loads++;
            endFailedAppends(report, ends);
            if ((report.applied() == commands.size()) != report.complete()
                    || (report.applied() + report.failures().size() != commands.size()) != report.inputLeft()
                    || (report.inputLeft() && !hasOutage(report))
                    || !ends.values().stream().allMatch(CompletableFuture::isDone)) {
                violations.add(ONE_LOAD + ", but ends with " + report);
            }
        });
    }

    /** A load may leave a command unsent only after a failure of its key or an outage, and as not applied. */
    private void endFailedAppends(LoadReport<Integer> report, Map<Integer, CompletableFuture<Result>> sent) {
        Set<String> failedKeys = new HashSet<>();
        for (LoadReport.Failure<Integer> failure : report.failures()) {
            CompletableFuture<Result> end = sent.get((int) failure.index());
            if (end != null) {
                failedKeys.add(failure.command().key());
                end.completeExceptionally(failure.cause());
            } else if (!(failedKeys.contains(failure.command().key()) || hasOutage(report))
                    || failure.cause().outcome() != Outcome.NOT_APPLIED) {
                violations.add(ONE_LOAD + ", but has not sent " + failure);
            }
        }
    }

    /** Whether a command that was sent has found its group unavailable. */
    private static boolean hasOutage(LoadReport<Integer> report) {
        return report.failures().stream()
                .map(LoadReport.Failure::cause)
                .anyMatch(cause -> !String.valueOf(cause.getMessage()).startsWith("it was not sent")
                        && (Failures.isUnanswered(cause) || cause instanceof FlotillaException.Busy));
    }

    private void drive(BulkLoad<Integer, Result> load, Consumer<LoadReport<Integer>> onEnd) {
        var unused = load.advance()
                .thenAccept(
                        more -> time.schedule(0, more ? () -> drive(load, onEnd) : () -> onEnd.accept(load.report())));
    }

    /** Any client repeats the request after a failure, and sometimes after a success, as if the answer were lost. */
    private CompletableFuture<Result> proposeWithId(Supplier<Shards> routers, Append append) {
        CompletableFuture<Result> end = new CompletableFuture<>();
        int repairsBefore = repairs;
        Duration timeout = random.nextInt(4) == 0 ? Duration.ofMillis(1 + random.nextInt(50)) : TIMEOUT;
        var unused = attempt(routers.get(), append, timeout).whenComplete((first, failure) -> {
            if (failure == null && random.nextInt(3) > 0) {
                end.complete(first);
                return;
            }
            time.schedule(random.nextInt(3_000), () -> {
                var unusedSecond = attempt(routers.get(), append, TIMEOUT).whenComplete((second, again) -> {
                    if (again != null) {
                        end.completeExceptionally(
                                Failures.cause(again) instanceof FlotillaException.InvalidRequest
                                        ? new IllegalStateException(again)
                                        : new FlotillaException.Unavailable(Outcome.UNKNOWN, "no answer", again));
                        return;
                    }
                    repeatedRequests++;
                    if (failure == null && repairs == repairsBefore && !first.equals(second)) {
                        violations.add(ONE_RESULT + ", but " + append.item + " has two results");
                    }
                    end.complete(second);
                });
            });
        });
        return end;
    }

    private static CompletableFuture<Result> attempt(Shards shards, Append append, Duration timeout) {
        return shards.withRetention(RETENTION)
                .propose(Lists.bytes(append.key), append.item, Lists.bytes(append.item), timeout);
    }

    private void search(Search search, byte @Nullable [] from) {
        var unused = search.page(from, 1 + random.nextInt(9)).whenComplete((page, failure) -> {
            if (failure != null) {
                if (Failures.cause(failure) instanceof FlotillaException.LookupFailed) {
                    violations.add(OWN_FAILURE + ", but a page has failed with " + failure);
                }
                return;
            }
            checkPage(search, page);
            if (page.next() != null) {
                time.schedule(random.nextInt(100), () -> search(search, page.next()));
            } else if (search.term == null || search.term.equals(FeatureLists.ANY)) {
                searches++;
                appends.stream()
                        .filter(each -> search.term == null || FeatureLists.usesFeatures(each.item))
                        .filter(each ->
                                each.ackedMs < search.startMs && !each.mayBeLost && !search.seen.contains(each.key))
                        .forEach(each -> violations.add("a search lacks " + each.key));
            }
        });
    }

    /** The answer of each match is its list, which tells the terms that the key had at that moment. */
    private void checkPage(Search search, MatchPage<byte[]> page) {
        for (MatchPage.Match<byte[]> match : page.matches()) {
            List<String> items = FeatureLists.itemsWithFeatures(new String(match.answer(), UTF_8));
            boolean hasTerm = search.term == null
                    || (!items.isEmpty()
                            && List.of(FeatureLists.ANY, FeatureLists.termOf(items.get(items.size() - 1)))
                                    .contains(search.term));
            if (!search.seen.add(match.keyText()) || !hasTerm) {
                violations.add("a search has a key twice, or without its term: " + match.keyText());
            }
        }
        for (MatchPage.Failure failure : page.failures()) {
            reportedFailures++;
            if (!search.seen.add(failure.keyText()) || !search.failsFor(failure.keyText())) {
                violations.add(OWN_FAILURE + ", but a page reports " + failure.keyText() + ": " + failure.reason());
            }
        }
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
