package io.flotilla.shards.mailbox;

import io.flotilla.rocksdb.ReadView;
import io.flotilla.shards.format.Ranges;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.format.ShardState;
import io.flotilla.shards.partition.HiddenKeys;
import io.flotilla.shards.partition.StoredMessage;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A round-robin schedule of the keys in a backlog of messages. The outbox is ordered by pairs of keys, so its rotation
 * gives a key one turn for each of its pairs. Here a sender has one turn in each round, and uses it for the next of its
 * receivers. A receiver is listed under only one sender, however many it has.
 *
 * <p>It finds the keys in the table of messages by arrival, which it reads once. It holds only hints, in bounded
 * memory: the rotation also delivers every message. Thread safe.
 */
public final class Turns {
    /** The receivers of all groups. Senders that have none listed yet may double it. */
    private static final int MAX_RECEIVERS = 4_096;

    private static final int MIN_RECEIVERS_PER_GROUP = 64;
    private static final int MAX_LONG_SENDERS = 256;
    /** A sender with more receivers than this yields one to a sender that has none. */
    private static final int FEW_RECEIVERS = 4;

    /** A turn costs a seek, so the rotation delivers the rest of a long backlog more cheaply. */
    private static final int MAX_ROUNDS_PER_PAGE = 64;

    /** The work of one {@link #update}, in scanned entries. */
    private static final int MAX_WORK = 32_768;

    private static final int WORK_PER_ROW = 8;

    /** The position among the pairs of one receiver's hash. */
    static final class Flow {
        final long hash;
        /** Where the next pair starts; null for the first. */
        byte @Nullable [] from;

        private Sender sender;
        /** The last page in which it has returned to its first pair. */
        private long wrappedIn;

        private Flow(long hash, Sender sender) {
            this.hash = hash;
            this.sender = sender;
        }
    }

    private static final class Sender {
        final ByteBuffer key;
        final ArrayDeque<Flow> flows = new ArrayDeque<>(1);

        Sender(ByteBuffer key) {
            this.key = key;
        }
    }

    /** The keys of the messages to one group. */
    private static final class Lane {
        final ArrayDeque<Sender> order = new ArrayDeque<>();
        final Map<ByteBuffer, Sender> senders = new HashMap<>();
        final Map<Long, Flow> flows = new HashMap<>();
    }

    private final Map<Long, Lane> lanes = new TreeMap<>();
    /** The senders with more receivers than are listed, and the row of the first message that is not. */
    private final Map<ByteBuffer, byte[]> longSenders = new LinkedHashMap<>();

    private Ranges routes = Ranges.EMPTY;
    private byte[] nextArrival = HiddenKeys.messageEntry(new byte[0]);
    private long pages;
    private int work;

    /** Lists the keys of further messages. */
    synchronized void update(ReadView store, ShardState state, Ranges newRoutes) {
        if (!routes.equals(newRoutes)) {
            routes = newRoutes;
            List<Lane> old = List.copyOf(lanes.values());
            lanes.clear();
            old.forEach(lane -> lane.order.forEach(sender -> sender.flows.forEach(flow -> add(sender.key, flow.hash))));
        }
        work = 0;
        store.scan(nextArrival, HiddenKeys.messagesEnd(), (entry, row) -> {
            nextArrival = Arrays.copyOf(entry, entry.length + 1);
            ByteBuffer sender = ByteBuffer.wrap(HiddenKeys.beforeArrival(row));
            if (HiddenKeys.kind(row) == HiddenKeys.MESSAGE && !longSenders.containsKey(sender)) {
                work += WORK_PER_ROW;
                if (!add(sender, StoredMessage.toHashOf(Objects.requireNonNull(store.get(row))))
                        && longSenders.size() < MAX_LONG_SENDERS) {
                    longSenders.put(sender, row);
                }
            }
            return ++work < MAX_WORK;
        });
        work = 0;
        for (ByteBuffer sender : List.copyOf(longSenders.keySet())) {
            if (work < MAX_WORK) {
                continueSender(store, state, sender, Objects.requireNonNull(longSenders.remove(sender)));
            }
        }
    }

    /**
     * Gives turns to the keys of one page. No flow has a turn after it has returned to its first pair, so the page
     * visits each pair at most once.
     *
     * @param turn takes the next pair of a flow, and returns false if the flow has no pending message
     */
    synchronized void serve(long group, BooleanSupplier hasCapacity, Predicate<Flow> turn) {
        Lane lane = lanes.get(group);
        if (lane == null) {
            return;
        }
        long page = ++pages;
        Map<ByteBuffer, Integer> rounds = new HashMap<>();
        List<Sender> finished = new ArrayList<>();
        while (!lane.order.isEmpty() && hasCapacity.getAsBoolean()) {
            Sender sender = lane.order.remove();
            if (sender.flows.element().wrappedIn == page
                    || rounds.merge(sender.key, 1, Integer::sum) > MAX_ROUNDS_PER_PAGE) {
                finished.add(sender);
                continue;
            }
            Flow flow = sender.flows.remove();
            if (turn.test(flow)) {
                flow.wrappedIn = flow.from == null ? page : 0;
                sender.flows.add(flow);
            } else {
                lane.flows.remove(flow.hash);
            }
            if (sender.flows.isEmpty()) {
                lane.senders.remove(sender.key);
            } else {
                lane.order.add(sender);
            }
        }
        Collections.rotate(finished, -1); // the first message of a page may fill the receiver's entry
        lane.order.addAll(finished);
    }

    /** Forgets the keys of the groups that have no backlog. */
    synchronized void retain(LongPredicate hasBacklog) {
        lanes.keySet().removeIf(group -> !hasBacklog.test(group));
    }

    /** Lists further receivers of a sender, from its own rows. */
    private void continueSender(ReadView store, ShardState state, ByteBuffer sender, byte[] from) {
        if (state.owns(RowKeys.hashOf(from))) {
            store.scan(from, HiddenKeys.afterPair(from), (row, value) -> {
                work += WORK_PER_ROW;
                boolean listed = work < MAX_WORK
                        && (StoredMessage.isReleased(value) || add(sender, StoredMessage.toHashOf(value)));
                if (!listed) {
                    longSenders.put(sender, row);
                }
                return listed;
            });
        }
    }

    /** Returns whether the receiver is listed afterwards. */
    private boolean add(ByteBuffer key, long toHash) {
        Lane lane = lanes.computeIfAbsent(routes.at(toHash), any -> new Lane());
        int most = Math.max(MIN_RECEIVERS_PER_GROUP, MAX_RECEIVERS / lanes.size());
        Sender sender = lane.senders.get(key);
        Flow flow = lane.flows.get(toHash);
        if (flow != null && (sender != null || flow.sender.flows.size() <= FEW_RECEIVERS)) {
            return true;
        } else if (flow != null) {
            flow.sender.flows.remove(flow);
        } else if (sender == null
                ? lane.flows.size() >= 2 * most
                : lane.flows.size() >= most || sender.flows.size() >= most / 4) {
            return false;
        }
        if (sender == null) {
            sender = new Sender(key);
            lane.senders.put(key, sender);
            lane.order.add(sender);
        }
        flow = flow == null ? new Flow(toHash, sender) : flow;
        flow.sender = sender;
        sender.flows.add(flow);
        lane.flows.put(toHash, flow);
        return true;
    }
}
