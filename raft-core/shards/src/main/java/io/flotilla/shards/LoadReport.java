package io.flotilla.shards;

import io.flotilla.FlotillaException;
import java.util.List;

/**
 * The outcome of a {@linkplain TypedShards#proposeAll bulk load}. The load has taken {@code applied + rejected +
 * failures.size()} commands from the start of its input. A report with failures comes in a {@link LoadFailedException}.
 *
 * @param applied the commands that have a result other than an entity's rejection
 * @param rejected the commands that an entity has rejected
 * @param failures all other commands that the load has taken, in the order of the input
 * @param inputLeft whether the load has stopped before the end of its input: after {@value #MAX_FAILURES} failures, or
 *     in an outage. It has then neither read nor sent the rest
 */
public record LoadReport<C>(long applied, long rejected, List<Failure<C>> failures, boolean inputLeft) {
    /** After this many failures, a load starts no further command. */
    public static final int MAX_FAILURES = 1_000;

    public LoadReport {
        failures = List.copyOf(failures);
    }

    /** A report without rejections. The last argument says whether the load has read its whole input. */
    public LoadReport(long applied, List<Failure<C>> failures, boolean complete) {
        this(applied, 0, failures, !complete);
    }

    /** Returns whether every command of the input was applied or rejected. */
    public boolean complete() {
        return failures.isEmpty() && !inputLeft;
    }

    /**
     * A command without a result.
     *
     * @param index its place in the input, from 0
     * @param cause its outcome tells whether the command may have been applied
     */
    public record Failure<C>(long index, KeyedCommand<C> command, FlotillaException cause) {}
}
