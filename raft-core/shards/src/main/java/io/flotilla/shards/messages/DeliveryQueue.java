package io.flotilla.shards.messages;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.flotilla.shards.ShardScheduler;
import io.flotilla.shards.format.Delivery;
import io.flotilla.shards.format.Delivery.Verdict;
import io.flotilla.shards.format.Receiver;
import io.flotilla.shards.machine.Pace;
import io.flotilla.shards.mailbox.Outbox;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.IntSupplier;

/**
 * Joins the pages that the relays of one host have for one group, and proposes one attempt at a time. All hosts share
 * the time of one entry: each takes what the others leave, but at least an equal share. Thread safe.
 */
final class DeliveryQueue {
    /** Release records wait this long for a message to the same group. */
    static final long RELEASE_AFTER_MS = 300;

    private static final int FIRST_LIMIT = 8;
    private static final long RESET_AFTER_MS = 1_000;
    private static final long NEVER = Long.MAX_VALUE;

    /** @param alone whether it gets an attempt of its own */
    private record Waiting(
            Receiver noted, Outbox.Page page, long dueMs, boolean alone, CompletableFuture<List<Verdict>> verdicts) {}

    private final long group;
    private final ShardScheduler scheduler;
    private final IntSupplier hosts;
    private final Function<Delivery, CompletableFuture<Delivery.Answer>> proposer;

    // Guarded by this.
    private final ArrayDeque<Waiting> waiting = new ArrayDeque<>();
    private final Pace pace = new Pace(FIRST_LIMIT, Outbox.MAX_PAGE_MESSAGES);
    private boolean running;
    private long timerMs = NEVER;
    /** The pages with messages that have competed for the last attempt. */
    private int senders = 1;

    private long answeredMs;
    private long lastBusyMs = Delivery.Answer.UNKNOWN;

    /** @param hosts gives the number of hosts that may send to the group */
    DeliveryQueue(
            long group,
            ShardScheduler scheduler,
            IntSupplier hosts,
            Function<Delivery, CompletableFuture<Delivery.Answer>> proposer) {
        this.group = group;
        this.scheduler = scheduler;
        this.hosts = hosts;
        this.proposer = proposer;
        this.answeredMs = scheduler.nowMs();
    }

    /** The most messages of a relay's next page. */
    synchronized int pageLimit() {
        if (!running && waiting.isEmpty() && scheduler.nowMs() - answeredMs > RESET_AFTER_MS) {
            pace.reset();
            senders = 1;
        }
        return Math.max(1, pace.limit() / senders);
    }

    /**
     * Gives the verdicts in the order of the page's items.
     *
     * @param noted the group's state from before the read of the page
     */
    CompletableFuture<List<Verdict>> submit(Receiver noted, Outbox.Page page) {
        long dueMs = scheduler.nowMs() + (page.mayWait() ? RELEASE_AFTER_MS : 0);
        Waiting added = new Waiting(noted, page, dueMs, false, new CompletableFuture<>());
        synchronized (this) {
            waiting.add(added);
        }
        proposeIfDue();
        return added.verdicts;
    }

    private void proposeIfDue() {
        List<Waiting> batch = takeIfDue();
        if (batch.isEmpty()) {
            return;
        }
        List<Delivery> parts = batch.stream()
                .map(each -> new Delivery(group, each.noted.repairs(), each.noted.fence(), each.page.items()))
                .toList();
        var unused = completedFuture(parts)
                .thenApply(Delivery::join)
                .thenCompose(proposer)
                .thenAccept(answer -> onAnswer(batch, Delivery.split(parts, answer.verdicts()), answer))
                .whenComplete((done, failure) -> {
                    if (failure != null) {
                        onFailure(batch, failure);
                    }
                    proposeIfDue();
                });
    }

    @SuppressWarnings("MixedMutabilityReturnType") // callers only read it
    private synchronized List<Waiting> takeIfDue() {
        if (running || waiting.isEmpty()) {
            return List.of();
        }
        long dueMs = waiting.stream().mapToLong(Waiting::dueMs).min().orElseThrow();
        long nowMs = scheduler.nowMs();
        if (dueMs > nowMs) {
            if (timerMs == NEVER) { // a timer that is set is earlier
                timerMs = dueMs;
                scheduler.schedule(dueMs - nowMs, this::onTimer);
            }
            return List.of();
        }
        running = true;
        senders = (int) Math.max(
                1, waiting.stream().filter(each -> each.page.messages() > 0).count());
        Waiting first = waiting.remove();
        List<Waiting> batch = new ArrayList<>(List.of(first));
        int messages = first.page.messages();
        int bytes = first.page.bytes();
        for (Iterator<Waiting> rest = waiting.iterator(); rest.hasNext() && !first.alone; ) {
            Waiting next = rest.next();
            if (!next.alone
                    && next.noted.repairs() == first.noted.repairs()
                    && bytes + next.page.bytes() <= Outbox.PAGE_BYTES
                    && (messages == 0 || next.page.messages() <= Math.max(0, pace.limit() - messages))) {
                rest.remove();
                batch.add(next);
                messages += next.page.messages();
                bytes += next.page.bytes();
            }
        }
        return batch;
    }

    private void onTimer() {
        synchronized (this) {
            timerMs = NEVER;
        }
        proposeIfDue();
    }

    private void onAnswer(List<Waiting> batch, List<List<Verdict>> verdicts, Delivery.Answer answer) {
        long leastMs = Pace.TARGET_MS / Math.max(1, hosts.getAsInt());
        List<Runnable> completions = new ArrayList<>();
        synchronized (this) {
            running = false;
            answeredMs = scheduler.nowMs();
            long othersMs = lastBusyMs == Delivery.Answer.UNKNOWN
                    ? Pace.TARGET_MS
                    : answer.busyMs() - lastBusyMs - answer.tookMs();
            lastBusyMs = answer.busyMs();
            pace.measure(
                    batch.stream().mapToInt(each -> each.page.messages()).sum(),
                    answer.tookMs(),
                    Math.max(leastMs, Pace.TARGET_MS - Math.max(0, othersMs)),
                    senders > batch.size() || batch.stream().anyMatch(each -> each.page.reachesLimit()));
            for (int i = batch.size() - 1; i >= 0; i--) {
                Waiting each = batch.get(i);
                List<Verdict> own = verdicts.get(i);
                // Another page may have filled the entry, or have had too old a fence.
                if (batch.size() > 1 && own.stream().allMatch(Verdict.WAIT::equals)) {
                    waiting.addFirst(new Waiting(each.noted, each.page, answeredMs, true, each.verdicts));
                } else {
                    completions.add(() -> each.verdicts.complete(own));
                }
            }
        }
        completions.forEach(Runnable::run);
    }

    /** Also fails the waiting pages, which would otherwise each wait for a timeout. */
    private void onFailure(List<Waiting> batch, Throwable failure) {
        List<Waiting> failed = new ArrayList<>(batch);
        synchronized (this) {
            running = false;
            pace.reset();
            failed.addAll(waiting);
            waiting.clear();
        }
        failed.forEach(each -> each.verdicts.completeExceptionally(failure));
    }
}
