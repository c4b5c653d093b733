package io.flotilla.json;

import io.flotilla.GroupCodec;
import io.flotilla.json.internal.Bindings;
import io.flotilla.json.internal.Rules;

/**
 * Creates the codecs of commands, queries, answers, rows, events and messages from their records.
 *
 * <pre>{@code
 * static final GroupCodec<Command, Get, Order> CODEC = JsonCodecs.group(Command.class, Get.class, Order.class);
 * static final JsonCodec<Order> ROW = JsonCodecs.of(Order.class);
 * }</pre>
 *
 * <p>A type is one of these:
 *
 * <ul>
 *   <li>a record without type parameters, or a sealed interface of such records
 *   <li>{@code boolean}, {@code byte}, {@code short}, {@code int}, {@code long}, {@code float}, {@code double} or its
 *       wrapper, {@code BigInteger} or {@code BigDecimal}
 *   <li>{@code String}, {@code byte[]}, an enum, {@code UUID}, {@code Instant}, {@code Duration}, {@code LocalDate},
 *       {@code LocalTime}, {@code LocalDateTime} or {@code OffsetDateTime}
 *   <li>within a record, a {@code List}, {@code Set} or {@code Map} without nulls. The elements of a set and the keys
 *       of a map are strings, enums, {@code Integer}, {@code Long}, {@code UUID}, {@code Instant} or {@code LocalDate}
 *   <li>as a record's component, an {@code Optional}
 * </ul>
 *
 * <p>The names of components, enum constants and the records of a sealed interface are part of the stored format;
 * {@link StoredAs} keeps one after a renaming. Creating a codec inspects its classes, so keep it in a constant. All
 * methods are thread safe.
 */
public final class JsonCodecs {
    private JsonCodecs() {}

    /**
     * Returns the codec of a row, an event or an answer, of at most 16 MiB and 64 levels of nesting.
     *
     * @throws IllegalArgumentException if the type, or one within it, is not supported; the message names the component
     */
    public static <T> JsonCodec<T> of(Class<T> type) {
        return create(type, Rules.VALUE);
    }

    /**
     * Returns the codecs of a service. A command, a message or a query has at most 1 MiB, 32 levels of nesting and
     * numbers of 100 characters, and must leave out each field that has its default. A result has the limits of {@link
     * #of}. All three codecs refuse unknown fields.
     *
     * @throws IllegalArgumentException as {@link #of} does
     */
    public static <C, Q, R> GroupCodec<C, Q, R> group(Class<C> commands, Class<Q> queries, Class<R> results) {
        return new GroupCodec<>(request(commands), request(queries), of(results));
    }

    /**
     * As {@link #group}, for a client that may be older than its servers: it ignores unknown fields in results.
     *
     * @throws IllegalArgumentException as {@link #of} does
     */
    public static <C, Q, R> GroupCodec<C, Q, R> client(Class<C> commands, Class<Q> queries, Class<R> results) {
        return new GroupCodec<>(request(commands), request(queries), of(results).ignoringUnknownFields());
    }

    private static <T> JsonCodec<T> request(Class<T> type) {
        return create(type, Rules.REQUEST);
    }

    private static <T> JsonCodec<T> create(Class<T> type, Rules rules) {
        return JsonCodec.bound(type.getSimpleName(), Bindings.of(type, rules), rules, false);
    }
}
