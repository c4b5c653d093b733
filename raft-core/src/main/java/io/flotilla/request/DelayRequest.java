package io.flotilla.request;

import org.jspecify.annotations.Nullable;

/** A timer on the engine's clock, for the pause between retries. It fails if the host closes first. */
public final class DelayRequest extends TimedRequest<@Nullable Void> {
    public DelayRequest(long groupId, long delayNs) {
        super(groupId, delayNs);
    }
}
