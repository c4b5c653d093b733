package io.flotilla.replica;

import io.flotilla.FlotillaException;
import io.flotilla.config.Limits;
import io.flotilla.model.GroupFeatures;
import io.flotilla.model.Member;
import io.flotilla.model.MemberRole;
import io.flotilla.model.MemberSpec;
import io.flotilla.model.Membership;
import io.flotilla.model.internal.AdvertisedAddress;
import io.flotilla.model.internal.HostIds;
import io.flotilla.model.internal.KnownStores;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Validates the target of a membership change, whether it comes from a caller or from a peer. */
public final class MembershipTargets {
    private MembershipTargets() {}

    /** Returns why this target membership is invalid for any group; null if it is valid. */
    public static @Nullable String problem(Map<String, MemberSpec> target) {
        if (target.size() > Limits.MAX_MEMBERS) {
            return "a group can have at most " + Limits.MAX_MEMBERS + " members, not " + target.size();
        }
        if (target.values().stream().noneMatch(spec -> spec.role() == MemberRole.VOTER)) {
            return "a group needs at least one voter, and the change would leave none";
        }
        for (Map.Entry<String, MemberSpec> host : target.entrySet()) {
            String problem = hostProblem(host.getKey(), host.getValue().address());
            if (problem != null) {
                return problem;
            }
        }
        return null;
    }

    /** Returns why this host id or address is invalid, or null if both are valid. The address may be empty. */
    public static @Nullable String hostProblem(String hostId, String address) {
        String problem = HostIds.problem(hostId);
        if (problem != null || address.isEmpty()) {
            return problem;
        }
        problem = AdvertisedAddress.problem(address);
        return problem == null ? null : "host " + hostId + ": " + problem;
    }

    /** Returns why {@code current} cannot be changed to {@code target}, or null. */
    public static @Nullable String problem(Membership current, Map<String, MemberSpec> target, KnownStores stores) {
        // Older releases accepted invalid ids. Members with such ids must not block changes, including each other's
        // removal.
        Map<String, MemberSpec> checked = new TreeMap<>(target);
        checked.keySet().removeIf(host -> HostIds.problem(host) != null && current.hasHost(host));
        String problem = problem(checked);
        problem = problem != null ? problem : witnessProblem(current, target, stores);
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

    private static @Nullable String witnessProblem(
            Membership current, Map<String, MemberSpec> target, KnownStores stores) {
        long witnesses = target.values().stream()
                .filter(spec -> spec.role() == MemberRole.WITNESS)
                .count();
        long voters = target.values().stream()
                .filter(spec -> spec.role() == MemberRole.VOTER)
                .count();
        if (witnesses > voters) {
            return "it would have more witnesses (" + witnesses + ") than voters (" + voters + ")";
        }
        if (witnesses > 0 && !current.features().supports(GroupFeatures.WITNESSES)) {
            return "its members are not recorded to support witnesses";
        }
        for (Member member : current.members().values()) {
            MemberSpec spec = target.get(member.hostId());
            if (spec != null && !stores.isLost(member) && member.witness() != (spec.role() == MemberRole.WITNESS)) {
                return "host " + member.hostId()
                        + " cannot change between witness and full replica; remove it, then add it again";
            }
        }
        return null;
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
