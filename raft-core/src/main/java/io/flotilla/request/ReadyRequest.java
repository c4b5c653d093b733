package io.flotilla.request;

import org.jspecify.annotations.Nullable;

/** Someone waits until a replica takes part and its group can serve. */
public final class ReadyRequest extends TimedRequest<@Nullable Void> {

    public ReadyRequest(long groupId, long timeoutNs) {
        super(groupId, timeoutNs);
    }
}
