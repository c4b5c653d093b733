package io.flotilla.replica;

import io.flotilla.FlotillaException;
import io.flotilla.config.Limits;
import io.flotilla.model.AdvertisedAddress;
import io.flotilla.model.HostIds;
import io.flotilla.model.KnownStores;
import io.flotilla.model.MemberRole;
import io.flotilla.model.MemberSpec;
import io.flotilla.model.Membership;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Validates the target of a membership change, whether it comes from a caller or from a peer. */
public final class MembershipTargets {
    private MembershipTargets() {}

    /** Returns why no group can have this target, or null. */
    public static @Nullable String problem(Map<String, MemberSpec> target) {
        if (target.size() > Limits.MAX_MEMBERS) {
            return "a group can have at most " + Limits.MAX_MEMBERS + " members, not " + target.size();
        }
        if (target.values().stream().noneMatch(spec -> spec.role() == MemberRole.VOTER)) {
            return "a group needs at least one voter, and the change would leave none";
        }
        for (Map.Entry<String, MemberSpec> host : target.entrySet()) {
            String problem = HostIds.problem(host.getKey());
            if (problem != null) {
                return problem;
            }
            String address = host.getValue().address();
            problem = address.isEmpty() ? null : AdvertisedAddress.problem(address);
            if (problem != null) {
                return "host " + host.getKey() + ": " + problem;
            }
        }
        return null;
    }

    /** Returns why {@code current} cannot be changed to {@code target}, or null. */
    public static @Nullable String problem(Membership current, Map<String, MemberSpec> target, KnownStores stores) {
        // Older releases accepted invalid ids. Such members must not block changes, including each other's removal.
        Map<String, MemberSpec> checked = new TreeMap<>(target);
        checked.keySet().removeIf(host -> HostIds.problem(host) != null && current.hasHost(host));
        String problem = problem(checked);
        if (problem != null) {
            return problem;
        }
        long leaving = current.members().values().stream()
                .filter(member -> member.role() != MemberRole.LEARNER)
                .filter(member -> !target.containsKey(member.hostId()) || stores.isLost(member))
                .count();
        if (target.size() + leaving > Limits.MAX_MEMBERS) {
            return "old and new members together would be " + (target.size() + leaving) + ", but the limit is "
                    + Limits.MAX_MEMBERS + "; remove members first";
        }
        long added = target.keySet().stream()
                .filter(host -> current.members().values().stream()
                        .noneMatch(member -> member.hostId().equals(host) && !stores.isLost(member)))
                .count();
        return current.highestReplicaId() > Long.MAX_VALUE - added
                ? "no replica ids are left above " + current.highestReplicaId() + "; import a snapshot into a new group"
                : null;
    }

    /** The error for a target that has a {@link #problem}. */
    public static FlotillaException invalid(long groupId, String problem) {
        return new FlotillaException.InvalidRequest(
                "cannot change the membership of group " + groupId + ": " + problem);
    }

    /** The error for the removal of a host that is not a member. */
    public static FlotillaException notAMember(long groupId, String hostId, Membership current) {
        String problem = HostIds.problem(hostId);
        return invalid(
                groupId,
                problem != null
                        ? problem
                        : "the group has no member on host \"" + hostId + "\"; its members are on "
                                + current.all().values());
    }
}
