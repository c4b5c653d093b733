package io.flotilla.request;

import io.flotilla.codec.GroupCall;
import org.jspecify.annotations.Nullable;

/** Asks the local leader to start using a feature. Completes when that is committed. */
public final class FeatureRequest extends TimedRequest<@Nullable Void> {
    private final GroupCall.UseFeature use;

    public FeatureRequest(long groupId, GroupCall.UseFeature use, long timeoutNs) {
        super(groupId, timeoutNs);
        this.use = use;
    }

    public GroupCall.UseFeature use() {
        return use;
    }
}
