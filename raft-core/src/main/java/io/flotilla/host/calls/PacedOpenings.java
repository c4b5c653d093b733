package io.flotilla.host.calls;

import io.flotilla.client.Session;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Paces the openings of sessions. Thread safe. */
final class PacedOpenings {
    private final RequestPort requests;
    private final SessionOpener calls;
    private final CallPacer pacer;

    PacedOpenings(RequestPort requests, SessionOpener calls) {
        this.requests = requests;
        this.calls = calls;
        this.pacer = new CallPacer(requests, "openings of sessions", CallPacer.GROUP_SLOT);
    }

    /**
     * A group without a leader takes no slot, because it would keep healthy groups waiting. Elections pace it instead.
     *
     * @param onTurn runs when the opening starts
     */
    CompletableFuture<Session> open(long groupId, Duration timeout, Runnable onTurn) {
        Function<Duration, CompletableFuture<Session>> opening = left -> {
            onTurn.run();
            return calls.openSession(groupId, left);
        };
        return requests.isLeaderless(groupId) ? opening.apply(timeout) : pacer.run(groupId, timeout, opening);
    }

    /** See {@link CallPacer#describeQueue}. */
    String describeQueue() {
        return pacer.describeQueue();
    }
}
