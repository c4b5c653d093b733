package io.flotilla.json.internal;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonFactoryBuilder;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamWriteConstraints;
import com.fasterxml.jackson.core.StreamWriteFeature;
import com.fasterxml.jackson.core.json.JsonWriteFeature;

/**
 * The limits on a codec's input. Requests have the stricter rules, because any client can write them.
 *
 * @param numberChars the most characters of a number, and the largest scale of a decimal. Arithmetic on a number such
 *     as 1e999999999 would stall every replica
 * @param isForEntities whether only a leader decodes the value. Replicas then need not agree on what is valid, so any
 *     ordinary spelling is accepted
 */
public record Rules(int bytes, int depth, int numberChars, Defaults defaults, boolean isForEntities) {
    /** The highest limit on the size of any JSON. */
    public static final int MAX_BYTES = 1 << 30;

    /** What becomes of a field that has its default. */
    enum Defaults {
        /** It is not written, and the input must leave it out. */
        REFUSED,
        OMITTED,
        /**
         * It is not written, and an unknown field may be null. Its 0 or false could be a value, as for a wrapper. A
         * primitive may not be null.
         */
        IGNORED,
        WRITTEN
    }

    /**
     * For commands, messages and queries. The limits are below those of a row, so that a state machine can store any
     * accepted command within a larger value, and any sum of its numbers. A new field with its default needs no
     * application version, so it must not reach the log, where an old replica could not decode it.
     */
    public static final Rules REQUEST = new Rules(1 << 20, 32, 100, Defaults.REFUSED, false);

    /** For answers, rows and events. */
    public static final Rules VALUE = new Rules(16 << 20, 64, 1_000, Defaults.OMITTED, false);

    Rules forEntities(Defaults theirs) {
        return new Rules(bytes, depth, numberChars, theirs, true);
    }

    /** Fixes every option whose effect could differ between JDKs, versions of Jackson, or processes. */
    public static JsonFactory factory(int maxDepth) {
        return new JsonFactoryBuilder()
                // Jackson's symbol table fails after too many hash collisions, which would depend on earlier input.
                .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
                // Double.toString has changed in JDK 19.
                .enable(StreamWriteFeature.USE_FAST_DOUBLE_WRITER)
                .disable(StreamWriteFeature.AUTO_CLOSE_CONTENT)
                // Escapes also preserve an unpaired surrogate.
                .disable(JsonWriteFeature.COMBINE_UNICODE_SURROGATES_IN_UTF8)
                .disable(JsonWriteFeature.ESCAPE_FORWARD_SLASHES)
                .enable(JsonWriteFeature.WRITE_HEX_UPPER_CASE)
                .streamReadConstraints(StreamReadConstraints.builder()
                        .maxNestingDepth(maxDepth)
                        .maxNameLength(MAX_BYTES)
                        .maxStringLength(MAX_BYTES)
                        .maxNumberLength(MAX_BYTES)
                        .build())
                .streamWriteConstraints(StreamWriteConstraints.builder()
                        .maxNestingDepth(maxDepth)
                        .build())
                .build();
    }
}
