package io.flotilla.shards.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.request.CallerFuture;
import io.flotilla.shards.MatchPage;
import io.flotilla.shards.ShardStatus;
import io.flotilla.shards.format.Failures;
import io.flotilla.shards.format.Ranges;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.format.SearchAnswer;
import io.flotilla.shards.format.SearchAnswer.Hit;
import io.flotilla.shards.format.SearchQuery;
import io.flotilla.shards.format.SortPositions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Fills one page of an ordered search. It asks all groups at once, and then each from the position that it has reached,
 * so that no key's query runs twice for one page. Thread safe, and its lock is never held during a call.
 *
 * <p><b>No gap and no repetition.</b> The parts are disjoint, and at first cover all keys. A group answers for those
 * hashes of a part that it owns in its snapshot, up to some position. New parts cover the other hashes and the later
 * positions. So each key is in exactly one answer, also during moves. The end of the page only moves back, and the page
 * is complete when no part begins before it.
 */
final class OrderedPage {
    private static final int MAX_IN_FLIGHT = 64;

    /**
     * The keys with these hashes that follow a position.
     *
     * @param after null for the start of the page
     * @param sinceMs the start of the request that did not reach this part
     */
    @SuppressWarnings("ArrayRecordComponent") // the parts are disjoint, so each equals only itself
    private record Part(Ranges hashes, byte @Nullable [] after, long sinceMs) {}

    private record Request(Part part, int limit) {}

    private final Finder.Route route;
    private final Poll poll;
    private final SearchQuery whole;
    private final Comparator<byte[]> order;
    private final CompletableFuture<MatchPage<byte[]>> result = new CallerFuture<>();

    // Guarded by this.
    /** The results up to {@link #end}, in order. */
    private final List<Hit> hits = new ArrayList<>();

    private final List<Part> waiting = new ArrayList<>();
    private final List<Part> inFlight = new ArrayList<>();
    /** The last position that the page may cover; null for the end of the search. */
    private byte @Nullable [] end;

    private OrderedPage(Finder.Route route, Poll poll, SearchQuery whole) {
        this.route = route;
        this.poll = poll;
        this.whole = whole;
        Comparator<byte[]> rising = Arrays::compareUnsigned;
        this.order = whole.descending() ? rising.reversed() : rising;
    }

    /** The {@code next} of the page is the last position that it covers. */
    static CompletableFuture<MatchPage<byte[]>> fill(Finder.Route route, Poll poll, SearchQuery query) {
        OrderedPage page = new OrderedPage(route, poll, query);
        page.waiting.addAll(page.split(query.hashes(), null, poll.scheduler().nowMs()));
        page.advance();
        return page.result;
    }

    /** Splits hashes by their likely owners. */
    private List<Part> split(Ranges hashes, byte @Nullable [] after, long sinceMs) {
        Ranges owners = route.likelyOwners().get();
        Map<Long, Ranges> parts = new TreeMap<>();
        for (ShardStatus.Range range : hashes.of(Ranges.IN)) {
            for (long from = range.from(); from < range.to(); from = owners.endOf(from)) {
                long owner = owners.at(from);
                parts.put(
                        owner,
                        parts.getOrDefault(owner, Ranges.EMPTY)
                                .with(from, Math.min(range.to(), owners.endOf(from)), Ranges.IN));
            }
        }
        return parts.values().stream()
                .map(each -> new Part(each, after, sinceMs))
                .toList();
    }

    private void advance() {
        for (Request next = takeWaiting(); next != null; next = takeWaiting()) {
            send(next.part, next.limit);
        }
        MatchPage<byte[]> page = pageIfComplete();
        if (page != null) {
            result.complete(page);
        }
    }

    /** No part continues until all hashes have their first answer, because those usually fill the page. */
    private synchronized @Nullable Request takeWaiting() {
        while (!result.isDone() && inFlight.size() < MAX_IN_FLIGHT && !waiting.isEmpty()) {
            Part part = waiting.stream()
                    .filter(each -> each.after == null)
                    .findFirst()
                    .orElse(waiting.get(0));
            byte[] after = part.after;
            if (after != null && inFlight.stream().anyMatch(each -> each.after == null)) {
                return null;
            }
            waiting.remove(part);
            int limit = after == null ? whole.find().limit() : capacityAfter(after);
            if (after == null || (limit > 0 && !poll.isTooShortAfter(part.sinceMs))) {
                inFlight.add(part);
                return new Request(part, limit);
            }
            endAt(after);
        }
        return null;
    }

    private void send(Part part, int limit) {
        long startMs = poll.scheduler().nowMs();
        long hash = part.hashes.of(Ranges.IN).get(0).from();
        SearchQuery rest = part.after == null ? whole : whole.after(part.after);
        byte[] request = new SearchQuery(
                        rest.find().continueAt(hash, limit), part.hashes, rest.low(), rest.high(), rest.descending())
                .encode();
        var unused = route.sender()
                .send(hash, request, false, poll.left().toMillis())
                .thenAccept(
                        answer -> onAnswer(part, SearchAnswer.decode(Objects.requireNonNull(answer.data())), startMs))
                .whenComplete((done, failure) -> {
                    if (failure != null && part.after != null) {
                        endAt(part.after); // the next call reports the failure, if it lasts
                    } else if (failure != null) {
                        result.completeExceptionally(Failures.cause(failure));
                    }
                    advance();
                });
    }

    private void onAnswer(Part part, SearchAnswer answer, long startMs) {
        Ranges unserved =
                part.hashes.merge(answer.served(), (wanted, served) -> served == Ranges.IN ? Ranges.NONE : wanted);
        List<Part> rest = new ArrayList<>(split(unserved, part.after, startMs));
        if (answer.reached().length > 0) {
            rest.addAll(split(answer.served(), answer.reached(), startMs));
        }
        synchronized (this) {
            if (inFlight.remove(part)) {
                waiting.addAll(rest);
                hits.addAll(answer.hits());
                hits.sort(Comparator.comparing(Hit::position, order));
                cutToPage();
            }
        }
    }

    /** Keeps only the results that fit into the page, so that the answers of many groups are never all on the heap. */
    private void cutToPage() {
        long bytes = 0;
        for (int kept = 1; kept < hits.size(); kept++) {
            bytes += hits.get(kept - 1).size();
            if (kept == whole.find().limit() || bytes >= Finder.PAGE_BYTES) {
                endAt(hits.get(kept - 1).position());
                return;
            }
        }
        if (end != null) {
            endAt(end);
        }
    }

    /** The number of results that the page can still take after a position. */
    private int capacityAfter(byte[] position) {
        List<Hit> before = hits.stream()
                .takeWhile(hit -> order.compare(hit.position(), position) <= 0)
                .toList();
        return before.stream().mapToLong(Hit::size).sum() >= Finder.PAGE_BYTES
                ? 0
                : whole.find().limit() - before.size();
    }

    /** Lets the page end at this position at the latest, and drops the results and parts beyond its end. */
    private synchronized void endAt(byte[] position) {
        byte[] last = end != null && order.compare(end, position) < 0 ? end : position;
        end = last;
        hits.removeIf(hit -> order.compare(hit.position(), last) > 0);
        Predicate<Part> isBeyond = part -> part.after != null && order.compare(part.after, last) >= 0;
        waiting.removeIf(isBeyond);
        inFlight.removeIf(isBeyond);
    }

    private synchronized @Nullable MatchPage<byte[]> pageIfComplete() {
        if (result.isDone() || !waiting.isEmpty() || !inFlight.isEmpty()) {
            return null;
        }
        List<MatchPage.Match<byte[]>> matches = new ArrayList<>();
        List<MatchPage.Failure> failures = new ArrayList<>();
        for (Hit hit : hits) {
            byte[] key = RowKeys.routingKeyOf(SortPositions.prefixOf(hit.position()));
            if (hit.failed()) {
                failures.add(new MatchPage.Failure(key, new String(hit.data(), UTF_8)));
            } else {
                matches.add(new MatchPage.Match<>(key, hit.data()));
            }
        }
        return new MatchPage<>(matches, end, failures);
    }
}
