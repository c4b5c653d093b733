package io.flotilla.sim;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Lets calls block in virtual time, several at once. Java has no API for continuations, so each coroutine borrows a
 * thread for its stack. Only one of a world's threads runs at any moment, and events decide which, so runs stay
 * deterministic.
 */
final class Coroutines {
    /** Unwinds the stack of a coroutine that is still suspended when its world ends. */
    static final class WorldEnded extends Error {
        private static final long serialVersionUID = 1;

        WorldEnded() {
            super("the simulation has ended");
        }
    }

    private final List<Coroutine> all = new ArrayList<>();
    private final ArrayDeque<Coroutine> idle = new ArrayDeque<>();
    private boolean closed;

    /** Runs the task until it ends or suspends itself, and throws what it throws. */
    void start(Consumer<Coroutine> task) {
        Coroutine coroutine = idle.pollLast();
        if (coroutine == null) {
            coroutine = new Coroutine();
            all.add(coroutine);
            Thread thread = new Thread(coroutine::runTasks, "simulated-thread");
            thread.setDaemon(true);
            thread.start();
        }
        coroutine.task = task;
        coroutine.resume();
    }

    /** Ends all threads. */
    void close() {
        closed = true;
        all.forEach(Coroutine::resume);
        all.clear();
    }

    /** A stack on which tasks run one after another. */
    final class Coroutine {
        private final Semaphore resumed = new Semaphore(0);
        private final Semaphore suspended = new Semaphore(0);
        private Consumer<Coroutine> task = unused -> {};
        private @Nullable Throwable thrown;

        /** Continues the task until it ends or suspends itself again, and throws what it throws. */
        void resume() {
            resumed.release();
            suspended.acquireUninterruptibly();
            Throwable cause = closed ? null : thrown;
            thrown = null;
            if (cause != null) {
                org.agrona.LangUtil.rethrowUnchecked(cause);
            }
        }

        /** Waits for {@link #resume}. Called by the task, which must hold no lock. */
        void suspend() {
            if (!closed) {
                switchBack();
            }
            if (closed) {
                throw new WorldEnded();
            }
        }

        private void switchBack() {
            suspended.release();
            resumed.acquireUninterruptibly();
        }

        private void runTasks() {
            resumed.acquireUninterruptibly();
            while (!closed) {
                try {
                    task.accept(this);
                } catch (Throwable e) { // rethrown by resume
                    thrown = e;
                }
                if (!closed) {
                    idle.add(this);
                    switchBack();
                }
            }
            suspended.release();
        }
    }
}
