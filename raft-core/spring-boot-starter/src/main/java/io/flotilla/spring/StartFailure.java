package io.flotilla.spring;

import io.flotilla.FlotillaException;
import java.util.List;

/** A failure of the start that the configuration can correct. {@link StartFailureAnalyzer} prints it. */
final class StartFailure extends RuntimeException {
    /** @param origins a line for each property that is involved, with its file or variable */
    StartFailure(FlotillaException cause, List<String> origins) {
        super(cause.getMessage() + (origins.isEmpty() ? "" : "\n\n    " + String.join("\n    ", origins)), cause);
    }
}
