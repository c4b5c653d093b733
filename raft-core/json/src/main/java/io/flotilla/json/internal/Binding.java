package io.flotilla.json.internal;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** The JSON of one Java type. Its methods throw {@link Refusal} for an invalid value or token. Thread safe. */
public interface Binding {
    void write(Object value, JsonGenerator out) throws IOException;

    /** Reads from the parser's current token to the last token of the value. */
    Object read(JsonParser in, boolean ignoresUnknownFields) throws IOException;

    /** The value of a missing field. A field that equals it is not written. */
    default @Nullable Object missing() {
        return null;
    }
}
