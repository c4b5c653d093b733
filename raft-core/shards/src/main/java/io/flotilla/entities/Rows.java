package io.flotilla.entities;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.json.internal.RowJson;
import io.flotilla.shards.format.Names;
import io.flotilla.shards.partition.OutsideLimits;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A sorted collection of records that each id of an entity has beside its state. A change logs only its row. Declare it
 * in a static field of the entity, where the start and the schema test find it.
 *
 * <pre>{@code
 * static final Rows<Line> LINES = Rows.of("lines", Line.class);
 * }</pre>
 */
public final class Rows<T extends Record> {
    /** The most rows that one {@link View#list} returns. */
    public static final int MAX_LIMIT = 1_000;

    /** One row. */
    public record Row<T>(String key, T value) {}

    final String name;
    final Class<T> type;
    final RowJson<T> json;
    /** The unknown fields whose loss the log has reported. */
    final Set<String> loggedFields = ConcurrentHashMap.newKeySet();

    private Rows(String name, Class<T> type) {
        this.name = KindModel.requireName("the name of rows", name);
        this.type = type;
        this.json = new RowJson<>(type);
    }

    /**
     * @param name as for a {@link Kind}. It is stored, and must never change
     * @throws IllegalArgumentException if the name is invalid, or JSON does not support the record
     */
    public static <T extends Record> Rows<T> of(String name, Class<T> type) {
        return new Rows<>(name, type);
    }

    /** What the stored keys of all these rows start with. */
    byte[] prefix() {
        return (name + "/").getBytes(UTF_8);
    }

    byte[] storedKey(String key) {
        var unused = Names.encode("the key of a row", key, OutsideLimits::new);
        return (name + "/" + key).getBytes(UTF_8);
    }
}
