package io.flotilla.json.internal;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZonedDateTime;
import java.util.Base64;
import java.util.Comparator;
import java.util.Currency;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The bindings of scalar types, and the sort order of the types that can be keys. */
final class Scalars {
    private static final String ONE_OF = "one of ";
    private static final Map<Class<?>, Text> TEXTS = Map.of(
            String.class, text("a string", string -> string),
            UUID.class, text("a UUID in lower case", UUID::fromString),
            Instant.class, text("an instant such as 2030-01-31T12:00:00Z", Instant::parse),
            Duration.class, text("a duration such as PT1H30M", Duration::parse),
            LocalDate.class, text("a date such as 2030-01-31", LocalDate::parse),
            LocalTime.class, text("a time such as 12:00", LocalTime::parse),
            LocalDateTime.class, text("a date and time such as 2030-01-31T12:00", LocalDateTime::parse),
            OffsetDateTime.class, text("a date and time such as 2030-01-31T12:00+01:00", OffsetDateTime::parse),
            byte[].class,
                    new Text(
                            "Base64 with padding",
                            bytes -> Base64.getEncoder().encodeToString((byte[]) bytes),
                            Base64.getDecoder()::decode));

    /** The texts of these types depend on the JDK's tables, so replicas could not agree on them. */
    private static final Map<Class<?>, Text> ENTITY_TEXTS = Map.of(
            ZonedDateTime.class,
                    text("a date and time such as 2030-01-31T12:00+01:00[Europe/Rome]", ZonedDateTime::parse),
            Currency.class, text("a currency such as EUR", Currency::getInstance));

    private Scalars() {}

    /** An element of a set, or a key of a map. */
    record Key(Text text, Comparator<Object> order) {}

    /**
     * A value as a string. It accepts only the text that it writes, because JDKs differ in the other forms that they
     * parse, and all replicas must accept the same commands.
     *
     * @param parse returns null, or throws, for an invalid text
     * @param acceptsAnySpelling true if only a leader decodes the value
     */
    record Text(
            String expected,
            Function<Object, String> format,
            Function<String, @Nullable Object> parse,
            boolean acceptsAnySpelling)
            implements Binding {
        Text(String expected, Function<Object, String> format, Function<String, @Nullable Object> parse) {
            this(expected, format, parse, false);
        }

        @Override
        public void write(Object value, JsonGenerator out) throws IOException {
            out.writeString(format.apply(value));
        }

        @Override
        public Object read(JsonParser in, boolean ignoresUnknownFields) throws IOException {
            Refusal.require(in, JsonToken.VALUE_STRING, expected);
            return valueOf(in.getText());
        }

        Object valueOf(String text) {
            Object value;
            try {
                value = parse.apply(text);
            } catch (IllegalArgumentException | DateTimeException | ArithmeticException e) {
                value = null;
            }
            if (value == null) {
                String reason = "expected " + expected + ", but found " + Refusal.quote(text);
                throw expected.startsWith(ONE_OF) ? Refusal.unknown(reason) : new Refusal(reason);
            } else if (acceptsAnySpelling) {
                return value;
            }
            String written = format.apply(value);
            if (!written.equals(text)) {
                throw new Refusal("write " + Refusal.quote(text) + " as " + Refusal.quote(written));
            }
            return value;
        }
    }

    private record Truth(@Nullable Object missing) implements Binding {
        @Override
        public void write(Object value, JsonGenerator out) throws IOException {
            out.writeBoolean((Boolean) value);
        }

        @Override
        public Object read(JsonParser in, boolean ignoresUnknownFields) {
            if (in.currentToken() != JsonToken.VALUE_TRUE) {
                Refusal.require(in, JsonToken.VALUE_FALSE, "true or false");
            }
            return in.currentToken() == JsonToken.VALUE_TRUE;
        }
    }

    /** Returns null for any other type. */
    static @Nullable Binding of(Class<?> type, Rules rules) {
        if (type == boolean.class || type == Boolean.class) {
            return new Truth(type.isPrimitive() ? false : null);
        }
        Text text = textOf(type, rules);
        return text != null ? text : Numbers.of(type, rules);
    }

    /** Returns null for a type that cannot be a key. Enums are sorted by name, so their constants can be reordered. */
    static @Nullable Key keyOf(Class<?> type, Rules rules) {
        if (type == Integer.class || type == Long.class) {
            return new Key(
                    type == Long.class ? text("a long", Long::valueOf) : text("an int", Integer::valueOf),
                    Comparator.comparingLong(number -> ((Number) number).longValue()));
        }
        Text text = textOf(type, rules);
        if (text == null) {
            return null;
        } else if (type == Instant.class) {
            return new Key(text, Comparator.comparing(Instant.class::cast));
        } else if (type == LocalDate.class) {
            return new Key(text, Comparator.comparing(LocalDate.class::cast));
        }
        return type == String.class || type == UUID.class || type.isEnum()
                ? new Key(text, Comparator.comparing(text.format()))
                : null;
    }

    private static @Nullable Text textOf(Class<?> type, Rules rules) {
        if (!type.isEnum()) {
            Text text = rules.isForEntities() ? ENTITY_TEXTS.getOrDefault(type, TEXTS.get(type)) : TEXTS.get(type);
            return text == null ? null : new Text(text.expected, text.format, text.parse, rules.isForEntities());
        }
        Map<String, Object> constants = StoredNames.constantsOf(type);
        Map<Object, String> names = new HashMap<>();
        constants.forEach((name, constant) -> names.put(constant, name));
        return new Text(
                ONE_OF + constants.keySet(), constant -> Objects.requireNonNull(names.get(constant)), constants::get);
    }

    private static Text text(String expected, Function<String, @Nullable Object> parse) {
        return new Text(expected, Object::toString, parse);
    }
}
