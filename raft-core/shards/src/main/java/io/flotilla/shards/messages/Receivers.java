package io.flotilla.shards.messages;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.flotilla.NodeHost;
import io.flotilla.Routing;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.shards.ShardScheduler;
import io.flotilla.shards.client.Routes;
import io.flotilla.shards.client.ShardCalls;
import io.flotilla.shards.format.Delivery;
import io.flotilla.shards.format.Failures;
import io.flotilla.shards.format.Opcode;
import io.flotilla.shards.format.Ranges;
import io.flotilla.shards.format.Receiver;
import io.flotilla.shards.format.ShardIds;
import io.flotilla.shards.format.Wire;
import io.flotilla.shards.mailbox.Outbox;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/** A host's view of the receiving groups: their states and queues, and a budget of bytes. Thread safe. */
public final class Receivers {
    /** Bounds the bytes in flight, however many groups the host leads. */
    private static final long MAX_BYTES = 16 << 20;
    /** Keeps one unresponsive group from taking most of {@link #MAX_BYTES}. */
    private static final long MAX_BYTES_PER_GROUP = MAX_BYTES / 8;
    /** The longest chain of redirects: the map, a move's source, and its target. */
    private static final int MAX_HOPS = 3;

    private final NodeHost host;
    private final ShardScheduler scheduler;
    private final ShardCalls calls;
    private final Routes routes;
    private final Map<Long, Receiver> noted = new ConcurrentHashMap<>();
    private final Map<Long, DeliveryQueue> queues = new ConcurrentHashMap<>();

    // Guarded by this.
    private final Map<Long, CompletableFuture<Receiver>> reads = new HashMap<>();
    private final Map<Long, Long> bytesByGroup = new HashMap<>();
    private long bytes;

    public Receivers(NodeHost host, ShardScheduler scheduler, Duration timeout) {
        this.host = host;
        this.scheduler = scheduler;
        this.calls = new ShardCalls(host, timeout);
        this.routes = new Routes(host, scheduler);
    }

    NodeHost host() {
        return host;
    }

    Duration timeout() {
        return calls.timeout();
    }

    Ranges routes() {
        return routes.likelyOwners();
    }

    /** Returns a copy. A stale state is safe, because the receiver validates each attempt. */
    Map<Long, Receiver> noted() {
        return Map.copyOf(noted);
    }

    /** The most messages of the next page for a group. */
    int pageLimit(long group) {
        return queueOf(group).pageLimit();
    }

    /** See {@link DeliveryQueue#submit}. */
    CompletableFuture<List<Delivery.Verdict>> deliver(long group, Receiver notedBefore, Outbox.Page page) {
        long heldBytes = 2L * page.bytes();
        count(group, heldBytes);
        return queueOf(group).submit(notedBefore, page).whenComplete((verdicts, failure) -> count(group, -heldBytes));
    }

    /**
     * Caches the state of a hash's likely owner, and fails with the reason unless that group can take the message now.
     * It waits for no other group, because the messages to all of the owner's hashes may need that state.
     */
    CompletableFuture<?> locate(Outbox.Need need) {
        long likely = routes.likelyOwner(need.hash());
        return (ShardIds.isShard(likely) ? completedFuture(likely) : findOwner(need.hash(), likely, MAX_HOPS))
                .thenCompose(group -> read(group).thenAccept(receiver -> {
                    if (!receiver.serves(need.hash())) {
                        var unused = findOwner(need.hash(), group, MAX_HOPS); // it updates the routes
                        throw Failures.retryLater(
                                "group " + group + " waits for a move, a reconciliation or an upgrade");
                    } else if (receiver.version() < need.version()) {
                        throw Failures.retryLater("group " + group + " requires application version "
                                + receiver.version() + ", and a message needs " + need.version()
                                + "; run flotilla require-version " + need.version());
                    }
                }))
                .whenComplete((done, failure) -> {
                    if (failure != null) {
                        routes.refresh();
                    }
                });
    }

    synchronized boolean tryReserve(long wanted) {
        if (bytes >= MAX_BYTES) {
            return false;
        }
        bytes += wanted;
        return true;
    }

    synchronized void release(long reserved) {
        bytes -= reserved;
    }

    synchronized boolean hasCapacity(long group) {
        return bytesByGroup.getOrDefault(group, 0L) < MAX_BYTES_PER_GROUP;
    }

    /** @param change positive when an attempt begins, and negative when it ends */
    private synchronized void count(long group, long change) {
        bytes += change;
        bytesByGroup.merge(group, change, (sum, more) -> sum + more == 0 ? null : sum + more);
    }

    private DeliveryQueue queueOf(long group) {
        return queues.computeIfAbsent(group, any -> new DeliveryQueue(group, scheduler, this::hosts, this::propose));
    }

    private int hosts() {
        PlacementConfig config = host.placement().cached();
        return config == null ? 1 : config.hosts().size();
    }

    /** No further page is read for a group that has failed, until it has answered a read. */
    private CompletableFuture<Delivery.Answer> propose(Delivery attempt) {
        long group = attempt.group();
        return completedFuture(attempt.encode())
                .thenCompose(command -> host.propose(group, command, timeout(), Routing.FORWARD))
                .thenApply(result -> Delivery.Answer.decode(ShardCalls.open(group, result.data())))
                .whenComplete((answer, failure) -> {
                    if (failure == null) {
                        noted.put(group, answer.receiver());
                    } else {
                        noted.remove(group);
                        queues.remove(group);
                    }
                });
    }

    private CompletableFuture<Long> findOwner(long hash, long group, int hops) {
        return routes.ask(group).thenCompose(hint -> {
            long next;
            try {
                next = hint.next(hash);
            } catch (Routes.KeyLost e) {
                throw Failures.retryLater("the receiver's range is lost; see flotilla shards");
            }
            if (next == group && ShardIds.isShard(group)) {
                return completedFuture(group);
            } else if (hops == 0) {
                throw Failures.retryLater("the receiver is in transit, or its group waits for a reconciliation");
            }
            return findOwner(hash, next, hops - 1);
        });
    }

    /** The relays share one read of a group. */
    private synchronized CompletableFuture<Receiver> read(long group) {
        reads.values().removeIf(CompletableFuture::isDone);
        return reads.computeIfAbsent(
                group,
                any -> calls.query(group, Opcode.RECEIVER.toBytes())
                        .thenCombine(host.groups().membership(group, calls.timeout()), (answer, members) -> {
                            Wire.Reader in = new Wire.Reader(answer);
                            in.unsignedByte();
                            Receiver receiver = Receiver.read(in)
                                    .withVersion(members.membership().features().applicationVersion());
                            noted.put(group, receiver);
                            return receiver;
                        }));
    }
}
