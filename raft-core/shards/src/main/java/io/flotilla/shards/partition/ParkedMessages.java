package io.flotilla.shards.partition;

import io.flotilla.rocksdb.ReadView;
import io.flotilla.shards.format.RowKeys;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * The pending messages of one group whose handler has failed, as its leader knows them. Each waits for a growing pause,
 * and so do the later messages of its pair. They are only hints: a message that is not parked is sent again sooner.
 * Thread safe.
 */
public final class ParkedMessages {
    public static final long FIRST_PAUSE_MS = 1_000;

    private static final long MAX_PAUSE_MS = 60_000;
    private static final int MAX_PARKED = 65_536;
    /** Only so many messages keep their keys and their failure, for status. */
    private static final int MAX_DESCRIBED = 64;

    private record Pause(long untilMs, long lengthMs) {}

    @SuppressWarnings("ArrayRecordComponent") // instances are never compared
    private record Failure(byte[] entry, String text) {}

    private final LongSupplier clockMs;
    // By the fingerprint of the outbox entry, with the oldest failure first.
    private final Map<Long, Pause> pauses = new LinkedHashMap<>();
    private final Map<Long, Failure> failures = new LinkedHashMap<>();
    private volatile boolean empty = true;
    private boolean leads;

    public ParkedMessages(LongSupplier clockMs) {
        this.clockMs = clockMs;
    }

    public boolean isEmpty() {
        return empty;
    }

    /** Records that the message of an outbox entry has failed. Returns false if the table is full. */
    public synchronized boolean park(byte[] entry, String failure) {
        long id = fingerprint(entry);
        Pause last = pauses.remove(id);
        if (!leads || pauses.size() >= MAX_PARKED) {
            return false;
        }
        long lengthMs = last == null ? FIRST_PAUSE_MS : Math.min(MAX_PAUSE_MS, 2 * last.lengthMs);
        pauses.put(id, new Pause(clockMs.getAsLong() + lengthMs, lengthMs));
        if (failures.size() < MAX_DESCRIBED || failures.containsKey(id)) {
            failures.put(id, new Failure(entry, failure));
        }
        empty = false;
        return true;
    }

    /** Whether the message of an outbox entry must still wait. */
    public boolean isParked(byte[] entry) {
        if (empty) {
            return false;
        }
        long id = fingerprint(entry);
        synchronized (this) {
            Pause pause = pauses.get(id);
            return pause != null && clockMs.getAsLong() < pause.untilMs;
        }
    }

    /** Forgets the messages that have not failed again for long. They were delivered, skipped or moved. */
    public synchronized void forgetOld() {
        long nowMs = clockMs.getAsLong();
        for (var oldest = pauses.entrySet().iterator(); oldest.hasNext(); ) {
            Map.Entry<Long, Pause> each = oldest.next();
            if (nowMs - (each.getValue().untilMs - each.getValue().lengthMs) < 2 * MAX_PAUSE_MS) {
                break;
            }
            failures.remove(each.getKey());
            oldest.remove();
        }
        empty = pauses.isEmpty();
    }

    /** Forgets all messages. Only a leader parks any. */
    public synchronized void reset(boolean asLeader) {
        leads = asLeader;
        pauses.clear();
        failures.clear();
        empty = true;
    }

    /** The last failure of the message of an outbox entry; empty if none is known. */
    public synchronized String failureOf(byte[] entry) {
        long id = empty ? 0 : fingerprint(entry);
        Failure failure = failures.get(id);
        return failure != null
                ? failure.text
                : pauses.containsKey(id) ? "its handler fails; see the servers' logs" : "";
    }

    /** Counts the failed messages that are still pending. It names no key, because any client may read it. */
    public List<String> warnings(ReadView store) {
        List<Failure> known;
        synchronized (this) {
            known = List.copyOf(failures.values());
        }
        long pending = known.stream()
                .map(failure -> store.get(HiddenKeys.rowOfOutboxEntry(failure.entry)))
                .filter(value -> value != null && !StoredMessage.isReleased(value))
                .count();
        String subject = pending == 1
                ? "a message has failed, and is"
                : (known.size() == MAX_DESCRIBED ? "at least " : "") + pending + " messages have failed, and are";
        return pending == 0 ? List.of() : List.of(subject + " retried; deploy a fix. flotilla events names the keys");
    }

    private static long fingerprint(byte[] entry) {
        return ByteBuffer.wrap(RowKeys.sha256(entry)).getLong();
    }
}
