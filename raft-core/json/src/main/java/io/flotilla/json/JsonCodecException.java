package io.flotilla.json;

import org.jspecify.annotations.Nullable;

/**
 * A {@link JsonCodec} has refused a value or its JSON. The message gives the place and the reason, and can quote a
 * short part of the input.
 */
public final class JsonCodecException extends IllegalArgumentException {
    private final String place;

    /**
     * See {@code Refusal.unknown}.
     *
     * @hidden
     */
    @SuppressWarnings("InvalidBlockTag") // Error Prone does not know the standard tag @hidden
    public final boolean isUnknownName;

    JsonCodecException(String message, String place, boolean isUnknownName, @Nullable Throwable cause) {
        super(message, cause);
        this.isUnknownName = isUnknownName;
        this.place = place;
    }

    /** The place as a JSON Pointer (RFC 6901), such as {@code /Place/lines/2/quantity}; empty for the whole value. */
    public String place() {
        return place;
    }
}
