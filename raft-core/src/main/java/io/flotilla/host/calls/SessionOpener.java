package io.flotilla.host.calls;

import io.flotilla.client.Session;
import io.flotilla.model.internal.SessionEntry;
import io.flotilla.request.Futures;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Opens sessions, for a host or a client. */
@FunctionalInterface
public interface SessionOpener {
    /** Opens a session with {@link #open}. For {@code isManaged}, see {@link SessionEntry#newToken}. */
    CompletableFuture<Session> openSession(long groupId, boolean isManaged, Duration timeout);

    /** Proposes the entry that opens a session. A retry may open a second one, which stays unused. */
    static CompletableFuture<Session> open(RequestPort requests, long groupId, long token, long timeoutNs) {
        byte[] entry = SessionEntry.encode(SessionEntry.OPEN, 0, token, new byte[0]);
        return Futures.map(
                new SessionProposal(requests, groupId, entry, RetriedRequest.Effect.NONE_YET).start(timeoutNs),
                opened -> new ClientSession(requests, groupId, opened.index(), token));
    }
}
