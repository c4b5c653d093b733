package io.flotilla.shards.client;

import io.flotilla.request.CallerFuture;
import io.flotilla.shards.MatchPage;
import io.flotilla.shards.format.Failures;
import io.flotilla.shards.format.FindQuery;
import io.flotilla.shards.format.Ranges;
import io.flotilla.shards.format.Wire;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * Fills one page of a search in the order of the hashes. Its steps run one after another.
 *
 * <p>Hashes are uniform, so the first answer tells how many ranges the page needs. The page prefetches those ranges in
 * parallel. It uses a prefetched answer only if that starts at the page's current end, and fits.
 */
final class UnorderedPage {
    private static final int MAX_IN_FLIGHT = 64;

    /** @param next the hash at which the search continues */
    private record Part(List<MatchPage.Match<byte[]>> matches, List<MatchPage.Failure> failures, long next, int bytes) {
        static Part decode(byte[] answer) {
            Wire.Reader in = new Wire.Reader(answer);
            in.unsignedByte();
            List<MatchPage.Match<byte[]>> matches = new ArrayList<>();
            while (in.flag()) {
                matches.add(new MatchPage.Match<>(in.bytes(), in.bytes()));
            }
            long next = in.position();
            List<MatchPage.Failure> failures = new ArrayList<>();
            while (in.hasMore()) {
                failures.add(new MatchPage.Failure(in.bytes(), in.text()));
            }
            return new Part(matches, failures, next, answer.length);
        }

        int results() {
            return matches.size() + failures.size();
        }
    }

    private final Finder.Route route;
    private final Poll poll;
    private final FindQuery whole;
    private final List<MatchPage.Match<byte[]>> matches = new ArrayList<>();
    private final List<MatchPage.Failure> failures = new ArrayList<>();
    private final CompletableFuture<MatchPage<byte[]>> result = new CallerFuture<>();

    /** The prefetched answers, by their first hash. */
    private final TreeMap<Long, CompletableFuture<Part>> ahead = new TreeMap<>();

    private long bytes;

    private UnorderedPage(Finder.Route route, Poll poll, FindQuery whole) {
        this.route = route;
        this.poll = poll;
        this.whole = whole;
    }

    static CompletableFuture<MatchPage<byte[]>> fill(Finder.Route route, Poll poll, FindQuery query) {
        UnorderedPage page = new UnorderedPage(route, poll, query);
        page.continueAt(query.from());
        return page.result;
    }

    private void continueAt(long from) {
        long startMs = poll.scheduler().nowMs();
        var unused = partAt(from)
                .thenAccept(part -> {
                    matches.addAll(part.matches);
                    failures.addAll(part.failures);
                    bytes += part.bytes;
                    if (part.next == Ranges.END
                            || room() <= 0
                            || bytes >= Finder.PAGE_BYTES
                            || poll.isTooShortAfter(startMs)) {
                        endAt(part.next);
                    } else {
                        askAhead(part.next);
                        continueAt(part.next);
                    }
                })
                .exceptionally(failure -> {
                    if (from != whole.from() && Failures.isUnanswered(failure)) {
                        endAt(from); // the next call reports the failure, if it lasts
                    } else {
                        result.completeExceptionally(Failures.cause(failure));
                    }
                    return null;
                });
    }

    /** A prefetched answer had a higher limit, so it may have too many keys, or fail for a key beyond this page. */
    private CompletableFuture<Part> partAt(long from) {
        CompletableFuture<Part> early = ahead.remove(from);
        ahead.headMap(from).clear();
        return early == null
                ? ask(from)
                : early.handle((part, failure) ->
                                failure == null ? part.results() <= room() : Failures.isUnanswered(failure))
                        .thenCompose(usable -> usable ? early : ask(from));
    }

    /** Prefetches the ranges after the next one that will probably fit into the page. */
    private void askAhead(long next) {
        double filled = Math.max(1 - room() / (double) whole.limit(), bytes / (double) Finder.PAGE_BYTES);
        double end = filled == 0 ? Ranges.END : Math.min(Ranges.END, whole.from() + (next - whole.from()) / filled);
        Ranges owners = route.likelyOwners().get();
        for (long from = owners.endOf(ahead.isEmpty() ? next : Math.max(next, ahead.lastKey()));
                from < end && ahead.size() < MAX_IN_FLIGHT - 1;
                from = owners.endOf(from)) {
            ahead.put(from, ask(from));
        }
    }

    private CompletableFuture<Part> ask(long from) {
        return route.sender()
                .send(
                        from,
                        whole.continueAt(from, room()).encode(),
                        false,
                        poll.left().toMillis())
                .thenApply(answer -> Part.decode(Objects.requireNonNull(answer.data())));
    }

    private int room() {
        return whole.limit() - matches.size() - failures.size();
    }

    private void endAt(long next) {
        result.complete(new MatchPage<>(
                matches,
                next == Ranges.END
                        ? null
                        : ByteBuffer.allocate(Integer.BYTES).putInt((int) next).array(),
                failures));
    }
}
