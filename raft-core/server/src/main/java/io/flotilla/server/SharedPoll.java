package io.flotilla.server;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Answers any number of callers with one run of a slow question at a time. Each gets the result of a run that begins
 * after its call, so no answer is stale, and no caller waits for more than two runs. Thread safe.
 */
final class SharedPoll<T> {
    private final Supplier<T> question;
    private final Executor threads;
    private CompletableFuture<?> last = CompletableFuture.completedFuture(0);
    /** The run that has not begun; null if there is none. */
    private @Nullable CompletableFuture<T> next;

    /** @param threads must not run a task on the calling thread */
    SharedPoll(Supplier<T> question, Executor threads) {
        this.question = question;
        this.threads = threads;
    }

    synchronized CompletableFuture<T> get() {
        CompletableFuture<T> run = next;
        if (run == null || run.isDone()) { // done only if the executor has refused it
            run = last.handleAsync((result, failure) -> run(), threads);
            next = run;
            last = run;
        }
        return run.copy();
    }

    private T run() {
        synchronized (this) {
            next = null;
        }
        return question.get();
    }
}
