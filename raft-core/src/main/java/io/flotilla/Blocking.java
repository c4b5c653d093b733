package io.flotilla;

import io.flotilla.request.EngineThreads;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * Blocks for any call.
 *
 * <pre>{@code
 * import static io.flotilla.Blocking.await;
 *
 * try {
 *     ProposalResult result = await(host.propose(groupId, command, timeout));
 * } catch (FlotillaException.Busy e) {
 *     // back off
 * }
 * }</pre>
 */
public final class Blocking {
    private Blocking() {}

    /**
     * Waits for a call until its own timeout, and returns its result. Any thread but the engine's may wait, also a
     * virtual one.
     *
     * @throws FlotillaException the call's failure, with its type and fields, and with the stack of this thread
     * @throws FlotillaException.WouldDeadlock on an engine thread, such as in a callback or a state machine. The call
     *     goes on
     * @throws InterruptedException after the call has been cancelled. A command that was sent may still be applied
     * @throws RuntimeException any other failure, as it is. A checked one is the cause of a {@link CompletionException}
     */
    public static <T extends @Nullable Object> T await(Future<T> call) throws InterruptedException {
        if (!call.isDone()) {
            EngineThreads.requireNonEngineThread("await");
        }
        try {
            return call.get();
        } catch (InterruptedException e) {
            call.cancel(false);
            throw e;
        } catch (ExecutionException e) {
            throw switch (e.getCause()) {
                case FlotillaException failure -> failure.withCallersStack();
                case RuntimeException other -> other;
                case Error error -> throw error;
                case null, default -> new CompletionException(e.getCause());
            };
        }
    }
}
