package io.flotilla.host.replicas;

import io.flotilla.GroupInfo;
import io.flotilla.model.Membership;
import io.flotilla.model.MembershipEntry;
import io.flotilla.raft.InitialState;
import io.flotilla.replica.ReplicaHandle;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** How far the log of a recorded replica has come, whether the replica runs or not. It may be out of date. */
public record RecordedProgress(Membership membership, long membershipIndex, long firstIndex, long lastIndex) {
    /** @param handle null if the replica is not started */
    public static RecordedProgress of(ReplicaCatalog.Entry entry, @Nullable ReplicaHandle handle) {
        GroupInfo info = handle == null ? null : handle.info();
        if (info != null && info.lastIndex() > 0) {
            return new RecordedProgress(info.membership(), info.membershipIndex(), info.firstIndex(), info.lastIndex());
        }
        InitialState stored = entry.restart;
        if (stored == null) {
            return new RecordedProgress(
                    entry.group.initialMembership(), ReplicaCatalog.hasJoined(entry.group) ? 0 : 1, 1, 1);
        }
        MembershipEntry last = stored.memberships().get(stored.memberships().size() - 1);
        return new RecordedProgress(
                last.membership(),
                last.index(),
                stored.terms().firstIndex(),
                stored.terms().lastIndex());
    }

    /** Whether the group has certainly had a leader. An import starts with an empty log at a later index. */
    public boolean hasRun(BooleanSupplier isImported) {
        return membershipIndex != 1 || (lastIndex > 1 && (lastIndex >= firstIndex || !isImported.getAsBoolean()));
    }
}
