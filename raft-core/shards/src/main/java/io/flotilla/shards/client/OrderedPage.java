package io.flotilla.shards.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.shards.MatchPage;
import io.flotilla.shards.ShardStatus;
import io.flotilla.shards.format.Failures;
import io.flotilla.shards.format.Ranges;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.format.SearchAnswer;
import io.flotilla.shards.format.SearchAnswer.Hit;
import io.flotilla.shards.format.SearchQuery;
import io.flotilla.shards.format.SortPositions;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Fills one page of an ordered search, in rounds that each ask all groups at once. Thread safe.
 *
 * <p><b>No gap and no repetition.</b> A round splits the hashes into disjoint parts. A group answers for those hashes
 * of its part that it owns in its snapshot, and the round asks again for the others. So each key is in exactly one
 * answer, also during moves. The round then keeps the results up to the lowest position that any group has reached.
 */
final class OrderedPage {
    private static final int MAX_IN_FLIGHT = 64;

    private final Finder.Route route;
    private final Poll poll;
    private final SearchQuery whole;
    private final Comparator<byte[]> order;
    private final CompletableFuture<MatchPage<byte[]>> result = new CompletableFuture<>();

    // The results of the completed rounds, which run one after another.
    private final List<Hit> hits = new ArrayList<>();
    private long bytes;

    /** The last position that the page covers; null before the first round has ended. */
    private byte @Nullable [] covered;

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
        page.new Round(query).ask(query.hashes());
        return page.result;
    }

    private void onRound(Round round) {
        hits.addAll(round.first);
        bytes += round.first.stream().mapToLong(Hit::size).sum();
        covered = round.reached;
        if (covered == null
                || hits.size() >= whole.find().limit()
                || bytes >= Finder.PAGE_BYTES
                || poll.isTooShortAfter(round.startMs)) {
            end();
        } else {
            new Round(whole.after(covered)).ask(whole.hashes());
        }
    }

    private void onFailure(Throwable failure) {
        if (covered != null && Failures.isUnanswered(failure)) {
            end(); // the next call reports the failure, if it lasts
        } else {
            result.completeExceptionally(Failures.cause(failure));
        }
    }

    private void end() {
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
        result.complete(new MatchPage<>(matches, covered, failures));
    }

    /** One answer for each hash. Its lock is never held during a call. */
    private final class Round {
        final long startMs = poll.scheduler().nowMs();

        /** The results up to {@link #reached}, in order. */
        final List<Hit> first = new ArrayList<>();

        /** The position up to which the answers so far are complete and fit into the page; null for the end. */
        byte @Nullable [] reached;

        private final SearchQuery query;
        private final int limit = whole.find().limit() - hits.size();
        private final Deque<Ranges> waiting = new ArrayDeque<>();
        private int inFlight;
        private boolean ended;

        Round(SearchQuery query) {
            this.query = query;
        }

        void ask(Ranges hashes) {
            List<Ranges> parts = split(hashes);
            synchronized (this) {
                waiting.addAll(parts);
            }
            sendWaiting();
        }

        /** Splits hashes by their likely owners. */
        private List<Ranges> split(Ranges hashes) {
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
            return List.copyOf(parts.values());
        }

        private void sendWaiting() {
            for (Ranges next = takeWaiting(); next != null; next = takeWaiting()) {
                send(next);
            }
        }

        private synchronized @Nullable Ranges takeWaiting() {
            if (ended || inFlight >= MAX_IN_FLIGHT || waiting.isEmpty()) {
                return null;
            }
            inFlight++;
            return waiting.remove();
        }

        private void send(Ranges part) {
            long hash = part.of(Ranges.IN).get(0).from();
            byte[] request = new SearchQuery(
                            query.find().continueAt(hash, limit), part, query.low(), query.high(), query.descending())
                    .encode();
            var unused = route.sender()
                    .send(hash, request, false, poll.left().toMillis())
                    .thenApply(answer -> add(part, SearchAnswer.decode(Objects.requireNonNull(answer.data()))))
                    .whenComplete((isLast, failure) -> {
                        if (failure == null && !isLast) {
                            sendWaiting();
                        } else if (!endOnce()) {
                            return;
                        } else if (failure == null) {
                            onRound(this);
                        } else {
                            onFailure(failure);
                        }
                    });
        }

        private synchronized boolean endOnce() {
            boolean isFirst = !ended;
            ended = true;
            return isFirst;
        }

        /** Returns whether all hashes have their answer. */
        private boolean add(Ranges part, SearchAnswer answer) {
            List<Ranges> rest =
                    split(part.merge(answer.served(), (wanted, served) -> served == Ranges.IN ? Ranges.NONE : wanted));
            synchronized (this) {
                waiting.addAll(rest);
                first.addAll(answer.hits());
                first.sort(Comparator.comparing(Hit::position, order));
                if (answer.reached().length > 0 && (reached == null || order.compare(answer.reached(), reached) < 0)) {
                    reached = answer.reached();
                }
                byte[] last = reached;
                first.removeIf(hit -> last != null && order.compare(hit.position(), last) > 0);
                cutToPage();
                return --inFlight == 0 && waiting.isEmpty();
            }
        }

        /**
         * Keeps only the results that fit into the page, so that the answers of many groups are never all on the heap.
         */
        private void cutToPage() {
            long size = bytes;
            for (int kept = 1; kept < first.size(); kept++) {
                size += first.get(kept - 1).size();
                if (kept == limit || size >= Finder.PAGE_BYTES) {
                    reached = first.get(kept - 1).position();
                    first.subList(kept, first.size()).clear();
                }
            }
        }
    }
}
