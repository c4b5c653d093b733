package io.flotilla.entities;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.FlotillaException;
import io.flotilla.json.JsonCodecException;
import io.flotilla.json.internal.EntityJson;
import io.flotilla.json.internal.RowJson;
import io.flotilla.rocksdb.ReadView;
import io.flotilla.shards.partition.OutsideLimits;
import io.flotilla.shards.recording.HandlerThread;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The {@link View} of one call. The state is the row with the empty key. */
class StoredView<S extends Record> implements View<S> {
    static final byte[] STATE = {};

    private static final long MAX_LIST_BYTES = 16 << 20;

    final KindModel kind;
    private final Entity<S> entity;
    private final RowJson<S> stateJson;
    private final String id;
    private final ReadView rows;
    /** The state's row, once it has been read; empty if there is none. */
    private byte @Nullable [] stored;

    private @Nullable S state;

    @SuppressWarnings("unchecked") // the entity and the codec have the same state
    StoredView(EntityMachine.Served served, String id, ReadView rows) {
        this.kind = served.kind();
        this.entity = (Entity<S>) served.entity();
        this.stateJson = (RowJson<S>) served.state();
        this.id = id;
        this.rows = rows;
    }

    @Override
    public final String id() {
        return id;
    }

    @Override
    public final boolean exists() {
        return storedState() != null;
    }

    @Override
    public final S state() {
        S known = state;
        if (known == null) {
            byte[] json = storedState();
            known = json != null ? ofStored(() -> stateJson().decode(json)) : initialState();
            state = known;
        }
        return known;
    }

    @Override
    public final <T extends Record> Optional<T> get(Rows<T> collection, String key) {
        byte[] row = declared(collection).storedKey(key);
        onRead(row);
        return Optional.ofNullable(checkRow(collection, rows.get(row)))
                .map(json -> ofStored(() -> decodeRow(collection, row, json)));
    }

    @Override
    public final <T extends Record> List<Rows.Row<T>> list(Rows<T> collection, @Nullable String after, int limit) {
        if (limit < 0 || limit > Rows.MAX_LIMIT) {
            throw new OutsideLimits("the limit of a list must be 0 to " + Rows.MAX_LIMIT + ", not " + limit);
        }
        byte[] prefix = declared(collection).prefix();
        byte[] last = after == null ? prefix : collection.storedKey(after);
        List<ReadView.Entry> found = new ArrayList<>();
        long[] bytes = {0};
        if (limit > 0) {
            rows.scan(Arrays.copyOf(last, last.length + 1), ReadView.prefixEnd(prefix), (key, value) -> {
                found.add(new ReadView.Entry(key, value));
                bytes[0] += value.length;
                return found.size() < limit && bytes[0] <= MAX_LIST_BYTES;
            });
        }
        if (bytes[0] > MAX_LIST_BYTES) {
            throw new OutsideLimits("a list may have " + MAX_LIST_BYTES + " bytes; lower its limit");
        }
        found.forEach(row -> checkRow(collection, row.value()));
        return found.stream()
                .map(row -> new Rows.Row<>(
                        new String(row.key(), prefix.length, row.key().length - prefix.length, UTF_8),
                        ofStored(() -> decodeRow(collection, row.key(), row.value()))))
                .toList();
    }

    /** Call it before the handler, because a newer build may obey a field of the state in every handler. */
    final void checkState(byte @Nullable [] json) {
        if (json != null) {
            HandlerThread.onUnknown(kind.names.state.unknownIn(json));
        }
    }

    /** Ends the call if the row has a name that a newer server knows. Returns the row. */
    final byte @Nullable [] checkRow(Rows<?> collection, byte @Nullable [] json) {
        if (json != null) {
            HandlerThread.onUnknown(kind.names.unknownInRow(collection, json));
        }
        return json;
    }

    /** The call asks for a row, which may not exist. */
    void onRead(byte[] row) {}

    <T extends Record> T decodeRow(Rows<T> collection, byte[] row, byte[] json) {
        return collection.json.decode(json);
    }

    final byte @Nullable [] storedState() {
        if (stored == null) {
            stored = Objects.requireNonNullElse(rows.get(STATE), STATE);
        }
        return stored.length == 0 ? null : stored;
    }

    /** Null for both arguments stands for no state. */
    final void onChanged(byte @Nullable [] json, @Nullable S next) {
        stored = Objects.requireNonNullElse(json, STATE);
        state = next;
    }

    final RowJson<S> stateJson() {
        return stateJson;
    }

    final <T extends Record> Rows<T> declared(Rows<T> collection) {
        if (!kind.declares(collection)) {
            throw new IllegalStateException(
                    "declare the rows " + collection.name + " in a static field of " + kind.type.getSimpleName());
        }
        return collection;
    }

    /** Runs a use of stored JSON. What only a later build can read fails the call as unsupported. */
    static <T> T ofStored(Supplier<T> use) {
        try {
            return use.get();
        } catch (JsonCodecException e) {
            throw EntityJson.isFromLaterBuild(e) ? unsupported(e) : e;
        }
    }

    static FlotillaException unsupported(JsonCodecException refusal) {
        return new FlotillaException.Unsupported(
                "this build cannot read what another has stored: " + refusal.getMessage());
    }

    /** The entity may return a constant, whose arrays and collections a handler would change for all ids. */
    private S initialState() {
        S given = entity.initialState();
        if (given != null) {
            return stateJson().copyOf(given);
        }
        try {
            return stateJson().ofDefaults();
        } catch (JsonCodecException e) {
            throw new IllegalStateException(
                    "the id has no state, and " + kind.stateType.getSimpleName()
                            + " refuses default values; call exists() first, or override initialState()",
                    e);
        }
    }
}
