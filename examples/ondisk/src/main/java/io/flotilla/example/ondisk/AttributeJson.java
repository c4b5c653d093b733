package io.flotilla.example.ondisk;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import io.flotilla.example.ondisk.thrift.RaftAttribute;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Attributes as JSON: {@code {"AttrID":1,"AttrName":"x","Ages":[30],"Locations":{"home":"Oslo"},"Timestamp":0}}. */
final class AttributeJson {
    private static final int MAX_QUOTED = 40;
    private static final BigInteger MAX_UNSIGNED = BigInteger.TWO.pow(64).subtract(BigInteger.ONE);

    private AttributeJson() {}

    /**
     * Parses an attribute. A missing or null field is 0 or empty.
     *
     * @throws IllegalArgumentException if the JSON is invalid
     */
    static RaftAttribute read(byte[] json) {
        RaftAttribute attribute = new RaftAttribute(0, "", new ArrayList<>(), new LinkedHashMap<>(), 0);
        try {
            JsonElement all = JsonParser.parseString(new String(json, UTF_8));
            if (!all.isJsonObject()) {
                throw new IllegalArgumentException("expected an object");
            }
            all.getAsJsonObject().entrySet().stream()
                    .filter(member -> !member.getValue().isJsonNull())
                    .forEach(member -> set(attribute, member.getKey(), member.getValue()));
        } catch (JsonParseException | IllegalArgumentException e) {
            throw new IllegalArgumentException("the body is not a valid JSON attribute: " + e.getMessage(), e);
        }
        return attribute;
    }

    private static void set(RaftAttribute attribute, String name, JsonElement value) {
        switch (name) {
            case "AttrID" ->
                attribute.setAttrID(
                        number(name, value, BigInteger.ZERO, MAX_UNSIGNED).longValue());
            case "AttrName" -> attribute.setAttrName(text(name, value));
            case "Ages" -> attribute.setAges(ages(value));
            case "Locations" -> attribute.setLocations(locations(value));
            case "Timestamp" ->
                attribute.setTimestamp(
                        number(name, value, BigInteger.valueOf(Long.MIN_VALUE), BigInteger.valueOf(Long.MAX_VALUE))
                                .longValue());
            default ->
                throw new IllegalArgumentException(
                        "\"" + name + "\" is unknown; valid fields: AttrID, AttrName, Ages, Locations and Timestamp");
        }
    }

    private static List<Integer> ages(JsonElement value) {
        if (!value.isJsonArray()) {
            throw new IllegalArgumentException("Ages must be an array of numbers");
        }
        List<Integer> ages = new ArrayList<>();
        for (JsonElement age : value.getAsJsonArray()) {
            ages.add(number("Ages", age, BigInteger.valueOf(Integer.MIN_VALUE), BigInteger.valueOf(Integer.MAX_VALUE))
                    .intValue());
        }
        return ages;
    }

    private static Map<String, String> locations(JsonElement value) {
        if (!value.isJsonObject()) {
            throw new IllegalArgumentException("Locations must be an object of strings");
        }
        Map<String, String> locations = new LinkedHashMap<>();
        JsonObject members = value.getAsJsonObject();
        members.entrySet().forEach(each -> locations.put(each.getKey(), text("Locations", each.getValue())));
        return locations;
    }

    private static String text(String name, JsonElement value) {
        if (value.isJsonPrimitive() && value.getAsJsonPrimitive().isString()) {
            return value.getAsString();
        }
        throw new IllegalArgumentException(name + " must be a string, not " + abbreviate(value));
    }

    private static BigInteger number(String name, JsonElement value, BigInteger lowest, BigInteger highest) {
        if (value.isJsonPrimitive() && value.getAsJsonPrimitive().isNumber()) {
            BigDecimal number = new BigDecimal(value.getAsString());
            // Check the scale first: a short exponent form can expand to a billion digits.
            if (number.scale() == 0) {
                BigInteger whole = number.toBigInteger();
                if (whole.compareTo(lowest) >= 0 && whole.compareTo(highest) <= 0) {
                    return whole;
                }
            }
        }
        throw new IllegalArgumentException(
                name + " must be a whole number within " + lowest + ".." + highest + ", not " + abbreviate(value));
    }

    private static String abbreviate(JsonElement value) {
        String text = value.toString();
        return text.length() <= MAX_QUOTED ? text : text.substring(0, MAX_QUOTED) + "…";
    }

    /** Returns the attribute's fields, for Gson. */
    static Map<String, Object> write(RaftAttribute attribute) {
        Map<String, Object> members = new LinkedHashMap<>();
        members.put("AttrID", new BigInteger(Long.toUnsignedString(attribute.getAttrID())));
        members.put("AttrName", orEmpty(attribute.getAttrName(), ""));
        members.put("Ages", orEmpty(attribute.getAges(), List.of()));
        members.put("Locations", orEmpty(attribute.getLocations(), Map.of()));
        members.put("Timestamp", attribute.getTimestamp());
        return members;
    }

    private static <T> T orEmpty(@org.jspecify.annotations.Nullable T value, T empty) {
        return value == null ? empty : value;
    }
}
