package io.flotilla.json.internal;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The bindings of numbers. An integer that does not fit its type is refused, and never rounded or wrapped. */
final class Numbers {
    /**
     * JSON has no number for NaN and the infinities, and a state machine that computes one must still be able to store
     * it.
     */
    private static final Set<String> NOT_FINITE = Set.of("NaN", "Infinity", "-Infinity");

    private static final Pattern ZERO_FRACTION = Pattern.compile("-?[0-9]++\\.0++");

    private Numbers() {}

    /** Returns null for any other type. Only a primitive has zero as its default. */
    static @Nullable Binding of(Class<?> type, Rules rules) {
        int maxChars = rules.numberChars();
        boolean primitive = type.isPrimitive();
        if (type == int.class || type == Integer.class) {
            return exact("an int", Integer::valueOf, primitive, rules);
        } else if (type == long.class || type == Long.class) {
            return exact("a long", Long::valueOf, primitive, rules);
        } else if (type == short.class || type == Short.class) {
            return exact("a short", Short::valueOf, primitive, rules);
        } else if (type == byte.class || type == Byte.class) {
            return exact("a byte", Byte::valueOf, primitive, rules);
        } else if (type == BigInteger.class) {
            return exact("an integer", BigInteger::new, false, rules);
        } else if (type == BigDecimal.class) {
            return new Exact("a decimal number", BigDecimal::new, true, false, null, maxChars);
        } else if (type == double.class || type == Double.class) {
            return new Floating("a double", Double::valueOf, primitive ? 0d : null, maxChars);
        } else if (type == float.class || type == Float.class) {
            return new Floating("a float", Float::valueOf, primitive ? 0f : null, maxChars);
        }
        return null;
    }

    private static Binding exact(String expected, Function<String, Number> parse, boolean primitive, Rules rules) {
        return new Exact(
                expected,
                parse,
                false,
                rules.isForEntities(),
                primitive ? parse.apply("0") : null,
                rules.numberChars());
    }

    private record Exact(
            String expected,
            Function<String, Number> parse,
            boolean hasFraction,
            boolean acceptsZeroFraction,
            @Nullable Object missing,
            int maxChars)
            implements Binding {
        @Override
        public void write(Object value, JsonGenerator out) throws IOException {
            out.writeNumber(bounded(requireScale(value, maxChars).toString(), maxChars));
        }

        @Override
        public Object read(JsonParser in, boolean ignoresUnknownFields) throws IOException {
            boolean isFloat = in.currentToken() == JsonToken.VALUE_NUMBER_FLOAT;
            boolean isWhole = isFloat
                    && acceptsZeroFraction
                    && ZERO_FRACTION.matcher(in.getText()).matches();
            if (!isFloat || !(hasFraction || isWhole)) {
                Refusal.require(in, JsonToken.VALUE_NUMBER_INT, expected);
            }
            String text =
                    bounded(isWhole ? in.getText().substring(0, in.getText().indexOf('.')) : in.getText(), maxChars);
            try {
                Number number = parse.apply(text);
                if (hasFraction) {
                    // The written form can be longer than the input.
                    bounded(requireScale(number, maxChars).toString(), maxChars);
                }
                return number;
            } catch (NumberFormatException e) {
                throw outOfRange(text, expected);
            }
        }
    }

    private record Floating(
            String expected,
            Function<String, Number> parse,
            @Nullable Object missing,
            int maxChars) implements Binding {
        @Override
        public void write(Object value, JsonGenerator out) throws IOException {
            if (!Double.isFinite(((Number) value).doubleValue())) {
                out.writeString(value.toString());
            } else if (value instanceof Float single) {
                out.writeNumber(single.floatValue());
            } else {
                out.writeNumber(((Double) value).doubleValue());
            }
        }

        @Override
        public Object read(JsonParser in, boolean ignoresUnknownFields) throws IOException {
            if (in.currentToken() == JsonToken.VALUE_STRING && NOT_FINITE.contains(in.getText())) {
                return parse.apply(in.getText());
            } else if (in.currentToken() != JsonToken.VALUE_NUMBER_FLOAT) {
                Refusal.require(in, JsonToken.VALUE_NUMBER_INT, expected);
            }
            Number number = parse.apply(bounded(in.getText(), maxChars));
            if (Double.isInfinite(number.doubleValue())) {
                throw outOfRange(in.getText(), expected);
            }
            return number;
        }
    }

    private static String bounded(String number, int maxChars) {
        if (number.length() > maxChars) {
            throw new Refusal(
                    "a number has " + number.length() + " characters, and the limit is " + maxChars + "; round it");
        }
        return number;
    }

    private static Object requireScale(Object number, int maxChars) {
        if (number instanceof BigDecimal decimal && Math.abs((long) decimal.scale()) > maxChars) {
            throw new Refusal("a decimal number has the scale " + decimal.scale() + "; keep it within -" + maxChars
                    + ".." + maxChars);
        }
        return number;
    }

    private static Refusal outOfRange(String text, String expected) {
        return new Refusal(Refusal.quote(text) + " is out of range for " + expected);
    }
}
