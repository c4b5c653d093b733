package io.flotilla.request;

import org.jspecify.annotations.Nullable;

/** Completes when the local replica is active and its group can serve requests. */
public final class ReadyRequest extends TimedRequest<@Nullable Void> {

    public ReadyRequest(long groupId, long timeoutNs) {
        super(groupId, timeoutNs);
    }
}
