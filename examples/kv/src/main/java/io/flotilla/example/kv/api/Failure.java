package io.flotilla.example.kv.api;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import java.util.concurrent.CompletionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A failed {@link KvService} request, as reported by both HTTP and Thrift.
 *
 * @param cause the exception, unwrapped from CompletionException
 * @param outcome whether the request took effect
 * @param message explanation for the client
 */
public record Failure(Throwable cause, Outcome outcome, String message) {
    private static final Logger LOG = LoggerFactory.getLogger(Failure.class);

    public Failure {
        message = Excerpts.message(GroupNames.nameMetadataGroup(message));
    }

    /** The failure of a read, which never has an effect. */
    public static Failure ofRead(Throwable thrown) {
        return of(thrown, false);
    }

    /** The failure of a write. With {@link Outcome#APPLIED} the write succeeded, and only its result is lost. */
    public static Failure ofWrite(Throwable thrown) {
        return of(thrown, true);
    }

    private static Failure of(Throwable thrown, boolean write) {
        Throwable cause = unwrap(thrown);
        if (cause instanceof FlotillaException known) {
            String message = known instanceof FlotillaException.UnknownGroup
                    ? "this node has no replica of the group and reaches none; retry, or use another node"
                    : known.getMessage();
            Outcome outcome = write ? known.outcome() : Outcome.NOT_APPLIED;
            return new Failure(known, outcome, message == null ? known.toString() : message);
        }
        if (cause instanceof HistoryGoneException || cause instanceof AccessRevokedException) {
            return new Failure(cause, Outcome.NOT_APPLIED, String.valueOf(cause.getMessage()));
        }
        LOG.error("a request failed unexpectedly", cause);
        return new Failure(cause, write ? Outcome.UNKNOWN : Outcome.NOT_APPLIED, "unexpected failure: " + cause);
    }

    /** Whether the request had no effect, and may succeed later or on another node. */
    public boolean isRetryable() {
        return outcome == Outcome.NOT_APPLIED
                && !(cause instanceof FlotillaException.InvalidRequest
                        || cause instanceof FlotillaException.PayloadTooBig
                        || cause instanceof HistoryGoneException
                        || cause instanceof AccessRevokedException
                        || cause instanceof FlotillaException.Unsupported);
    }

    /** Removes the wrapper that dependent futures add. */
    public static Throwable unwrap(Throwable thrown) {
        return thrown instanceof CompletionException && thrown.getCause() != null ? thrown.getCause() : thrown;
    }
}
