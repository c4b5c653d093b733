package io.flotilla.json.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.util.Map;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * One form for the spellings of a command: fields are sorted, and null ones are left out. A zero can be a value, as in
 * a map, and clients omit real defaults anyway. It uses no type, so no deploy changes it.
 */
final class CanonicalJson {
    private static final JsonFactory FACTORY = Rules.factory(Rules.REQUEST.depth());
    private static final Pattern ZERO_FRACTION = Pattern.compile("\\.0++$");

    private CanonicalJson() {}

    /** Returns the input itself if no codec could decode it. */
    static byte[] of(byte[] json) {
        if (json.length > Rules.REQUEST.bytes()) {
            return json;
        }
        try (JsonParser in = Parsers.of(FACTORY, json)) {
            String form = in.nextToken() == null ? "" : value(in, 0);
            return form.isEmpty() || in.nextToken() != null ? json : form.getBytes(UTF_8);
        } catch (IOException e) {
            return json;
        }
    }

    private static String value(JsonParser in, int depth) throws IOException {
        JsonToken token = in.currentToken();
        if (token == JsonToken.START_ARRAY) {
            StringJoiner elements = new StringJoiner(",", "[", "]");
            while (in.nextToken() != JsonToken.END_ARRAY) {
                elements.add(value(in, depth + 1));
            }
            return elements.toString();
        } else if (token == JsonToken.START_OBJECT) {
            Map<String, String> fields = new TreeMap<>();
            for (String name = in.nextFieldName(); name != null; name = in.nextFieldName()) {
                in.nextToken();
                String content = value(in, depth + 1);
                if (!content.equals("null") || depth == 0) { // the outermost field names the command
                    fields.put(quote(name), content.equals("null") ? "{}" : content);
                }
            }
            StringJoiner object = new StringJoiner(",", "{", "}");
            fields.forEach((name, content) -> object.add(name + ":" + content));
            return object.toString();
        } else if (token == JsonToken.VALUE_NUMBER_FLOAT) {
            return ZERO_FRACTION.matcher(in.getText()).replaceFirst("");
        }
        return token == JsonToken.VALUE_STRING ? quote(in.getText()) : in.getText();
    }

    /** The length makes escapes unnecessary. */
    private static String quote(String text) {
        return text.length() + "'" + text;
    }
}
