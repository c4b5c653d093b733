package io.flotilla.entities;

import io.flotilla.json.EntityJson;
import io.flotilla.json.JsonCodecException;
import io.flotilla.shards.SortKey;
import io.flotilla.shards.partition.OutsideLimits;
import io.flotilla.shards.recording.Recorder;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The {@link Context} of one call on the leader. */
final class RecordedContext<S extends Record> extends StoredView<S> implements Context<S> {
    private final Recorder partition;
    private final Predicate<KindModel> isServed;

    /** Why a row that this call has read must not be copied; null if there is no such row. */
    private @Nullable JsonCodecException partlyRead;

    private Set<Class<?>> partlyReadTypes = Set.of();

    /** The first row that this call has read, apart from the state. */
    private byte @Nullable [] firstRead;

    private boolean hasReadSeveral;

    /** @param isServed whether the service has a kind */
    RecordedContext(KindModel kind, Entity<S> entity, String id, Recorder partition, Predicate<KindModel> isServed) {
        super(kind, entity, id, partition);
        this.partition = partition;
        this.isServed = isServed;
    }

    @Override
    public Instant now() {
        return partition.now();
    }

    @Override
    public S set(S state) {
        Objects.requireNonNull(state, "the state; call delete() to remove it");
        requireNoPartialRowIn(state);
        byte[] json = ofStored(() -> stateJson().encode(state, storedState()));
        partition.put(STATE, json);
        onChanged(json, state);
        return state;
    }

    @Override
    public void delete() {
        requireWholeReads();
        partition.clear();
        onChanged(null, null);
    }

    @Override
    public <T extends Record> void put(Rows<T> rows, String key, T value) {
        Objects.requireNonNull(value, "the value of a row; call remove() to remove it");
        byte[] row = declared(rows).storedKey(key);
        // A call that has read only this row updates it. Any other call may give its key to something else.
        boolean isUpdate = !hasReadSeveral && Arrays.equals(firstRead, row);
        if (!isUpdate) {
            requireWholeReads();
        }
        byte[] replaced = partition.get(row);
        partition.put(
                row,
                ofStored(() ->
                        isUpdate ? rows.json.encode(value, replaced) : rows.json.encodeInPlaceOf(value, replaced)));
    }

    @Override
    <T extends Record> T decodeRow(Rows<T> rows, byte[] row, byte[] json) {
        if (firstRead == null) {
            firstRead = row;
        }
        hasReadSeveral |= !Arrays.equals(firstRead, row);
        return rows.json.decode(json, refusal -> {
            partlyRead = refusal;
            partlyReadTypes = Stream.concat(partlyReadTypes.stream(), Stream.of(rows.type))
                    .collect(Collectors.toUnmodifiableSet());
        });
    }

    /** The call could store what it has read under another key, without the fields of a later build. */
    private void requireWholeReads() {
        JsonCodecException refusal = partlyRead;
        if (refusal != null) {
            throw unsupported(refusal);
        }
    }

    private void requireNoPartialRowIn(Object record) {
        if (!partlyReadTypes.isEmpty() && EntityJson.mayContain(record.getClass(), partlyReadTypes)) {
            requireWholeReads();
        }
    }

    @Override
    public void remove(Rows<?> rows, String key) {
        requireWholeReads();
        partition.delete(declared(rows).storedKey(key));
    }

    @Override
    public void send(Class<? extends Entity<?>> receiver, String id, Message message) {
        sendRecord(KindModel.of(receiver), id, message);
    }

    @Override
    public void send(Class<? extends Entity<?>> receiver, String id, Command<?> command) {
        sendRecord(KindModel.of(receiver), id, command);
    }

    @Override
    public void setTimer(String name, Message message, Duration delay) {
        requireNoPartialRowIn(message);
        partition.setTimer(timerOf(name, message.getClass()), delay, kind.encodeMessage(message));
    }

    @Override
    public void cancelTimer(String name, Class<? extends Message> type) {
        partition.cancelTimer(timerOf(name, type));
    }

    @Override
    public void index(String term, SortKey sortKey) {
        partition.index(kind.qualify(term), Objects.requireNonNull(sortKey, "sortKey"));
    }

    @Override
    public void index(String term) {
        partition.index(kind.qualify(term), null);
    }

    @Override
    public void unindex(String term) {
        partition.unindex(kind.qualify(term));
    }

    @Override
    public void emit(Event event) {
        requireNoPartialRowIn(event);
        partition.emit(kind.encodeEvent(event));
    }

    private void sendRecord(KindModel receiver, String id, Object message) {
        if (!isServed.test(receiver)) {
            throw new IllegalArgumentException(
                    "this service has no entity " + receiver.type.getName() + "; add it to Entities.of");
        }
        requireWholeReads();
        partition.send(receiver.keyOf(id, OutsideLimits::new), receiver.encodeMessage(message));
    }

    /** It has no field of the message, so a later build finds the same timer. */
    private static String timerOf(String name, Class<?> type) {
        return EntityJson.nameOf(type) + (name.isEmpty() ? "" : "/" + name);
    }
}
