package io.flotilla.spring;

import io.flotilla.FlotillaException;
import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;

/** Replaces the stack trace of a {@link StartFailure} with its message, which already has the remedy. */
final class StartFailureAnalyzer extends AbstractFailureAnalyzer<StartFailure> {
    @Override
    protected FailureAnalysis analyze(Throwable root, StartFailure failure) {
        String action = "Correct the properties or beans of Flotilla as described above."
                + (failure.getCause() instanceof FlotillaException.BadDirectory
                        ? " A test needs no directory if it has the annotation @FlotillaTest."
                        : "");
        return new FailureAnalysis(failure.getMessage(), action, failure);
    }
}
