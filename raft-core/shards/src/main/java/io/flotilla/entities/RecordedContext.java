package io.flotilla.entities;

import io.flotilla.json.internal.EntityJson;
import io.flotilla.shards.SortKey;
import io.flotilla.shards.partition.OutsideLimits;
import io.flotilla.shards.recording.Recorder;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.function.Predicate;

/** The {@link Context} of one call on the leader. */
final class RecordedContext<S extends Record> extends StoredView<S> implements Context<S> {
    private final Recorder partition;
    private final Predicate<KindModel> isServed;
    private final UnknownFields unknownFields = new UnknownFields();

    /** @param isServed whether the service has a kind */
    RecordedContext(EntityMachine.Served served, String id, Recorder partition, Predicate<KindModel> isServed) {
        super(served, id, partition);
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
        unknownFields.onCopied(state, null);
        byte[] json = ofStored(() -> stateJson().encode(state, storedState()));
        partition.put(STATE, json);
        onChanged(json, state);
        return state;
    }

    @Override
    public void delete() {
        unknownFields.onDeleted();
        partition.clear();
        onChanged(null, null);
    }

    @Override
    public <T extends Record> void put(Rows<T> rows, String key, T value) {
        Objects.requireNonNull(value, "the value of a row; call remove() to remove it");
        byte[] row = declared(rows).storedKey(key);
        byte[] replaced = checkRow(rows, partition.get(row));
        partition.put(row, ofStored(() -> unknownFields.encode(rows, row, value, replaced)));
    }

    @Override
    void onRead(byte[] row) {
        unknownFields.onRead(row);
    }

    @Override
    <T extends Record> T decodeRow(Rows<T> rows, byte[] row, byte[] json) {
        return unknownFields.decode(rows, row, json);
    }

    /** Called when the handler has returned. */
    void end() {
        unknownFields.logDropped(kind);
    }

    @Override
    public void remove(Rows<?> rows, String key) {
        byte[] row = declared(rows).storedKey(key);
        partition.delete(row);
        unknownFields.onRemoved(row);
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
        unknownFields.onCopied(message, null);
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
        unknownFields.onCopied(event, null);
        partition.emit(kind.encodeEvent(event));
    }

    private void sendRecord(KindModel receiver, String id, Object message) {
        if (!isServed.test(receiver)) {
            throw new IllegalArgumentException(
                    "this service has no entity " + receiver.type.getName() + "; add it to Entities.of");
        }
        unknownFields.onCopied(message, null);
        partition.send(receiver.keyOf(id, OutsideLimits::new), receiver.encodeMessage(message));
    }

    /** It has no field of the message, so a later build finds the same timer. */
    private static String timerOf(String name, Class<?> type) {
        return EntityJson.nameOf(type) + (name.isEmpty() ? "" : "/" + name);
    }
}
