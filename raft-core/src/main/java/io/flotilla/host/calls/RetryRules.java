package io.flotilla.host.calls;

import io.flotilla.FlotillaException;

/**
 * Decides by the type of an error whether another attempt may follow. Each caller also checks the outcome, its
 * deadline, and that its own host or client still runs. {@code RetryRulesTest} in the shards has the whole table.
 */
public final class RetryRules {
    private RetryRules() {}

    /** No leader has answered, so the same host may succeed later. */
    public static boolean isLeaderless(FlotillaException failure) {
        return isLeaderChange(failure) || failure instanceof FlotillaException.DeadlineExceeded;
    }

    /** An election or another host may cure it. */
    public static boolean isTransient(FlotillaException failure) {
        return isLeaderless(failure) || isHostFailure(failure);
    }

    /** As {@link #isTransient}, and the refusals that would leave an earlier attempt with an unknown outcome. */
    public static boolean isTransientAfterUnknown(FlotillaException failure) {
        return isTransient(failure)
                || failure instanceof FlotillaException.Busy
                || failure instanceof FlotillaException.UnknownGroup;
    }

    /** The server that has answered a client cannot serve the group, so the leader must be looked up again. */
    public static boolean isAboutServer(FlotillaException failure) {
        return isLeaderChange(failure) || isHostFailure(failure) || failure instanceof FlotillaException.UnknownGroup;
    }

    /** Every host would give this answer again. Lookups, subscriptions and calls of several steps retry all others. */
    public static boolean isPermanent(FlotillaException failure) {
        return failure instanceof FlotillaException.GroupDestroyed
                || failure instanceof FlotillaException.PermissionDenied
                || failure instanceof FlotillaException.InvalidRequest
                || failure instanceof FlotillaException.PayloadTooBig
                || failure instanceof FlotillaException.Unsupported;
    }

    static boolean isHostFailure(FlotillaException failure) {
        return failure instanceof FlotillaException.Stopped || failure instanceof FlotillaException.Unavailable;
    }

    private static boolean isLeaderChange(FlotillaException failure) {
        return failure instanceof FlotillaException.NoLeader
                || failure instanceof FlotillaException.NotLeader
                || failure instanceof FlotillaException.LeadershipLost;
    }
}
