package io.flotilla.replica;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.model.Compression;
import io.flotilla.model.GroupFeatures;
import io.flotilla.model.LocalInput;
import io.flotilla.model.Member;
import io.flotilla.model.MemberRole;
import io.flotilla.model.Membership;
import io.flotilla.raft.RaftNode;
import io.flotilla.raft.RoleKind;
import io.flotilla.request.FeatureRequest;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Records on the leader that a group uses a feature, provided that every member supports it. */
final class FeatureChange {
    /** These bits are recorded only when a group uses them, so that hosts of release 0.3 can join other groups. */
    private static final long RECORDED_ON_USE = GroupFeatures.TIME | GroupFeatures.COMPRESSION | GroupFeatures.REGISTRY;

    private FeatureChange() {}

    /**
     * Takes the next step, and returns whether the caller has been answered. Call only after a {@link CommitBarrier} is
     * reached.
     */
    static boolean advance(FeatureRequest request, RaftNode raft, ReplicaServices services, long nowNs) {
        long feature = request.use().feature();
        Membership membership = raft.committedMembership().membership();
        GroupFeatures current = membership.features();
        int leaseMs = feature == GroupFeatures.LEASES ? request.use().leaseMs() : current.leaseMs();
        boolean destroy = feature == GroupFeatures.DESTROY;
        Compression compression = current.compression();
        if (feature == GroupFeatures.COMPRESSION) {
            compression = request.use().leaseMs() == 0 ? Compression.NONE : Compression.LZ4;
        }
        if (!destroy
                && compression == current.compression()
                && leaseMs == current.leaseMs()
                && (current.supports(feature)
                        || feature == GroupFeatures.LEASES
                        || feature == GroupFeatures.COMPRESSION)) {
            services.runCallback(() -> request.answer(null));
            return true;
        }
        if (raft.role() != RoleKind.LEADER) {
            services.fail(
                    request,
                    new FlotillaException.LeadershipLost(
                            Outcome.UNKNOWN, "the leader of group " + request.groupId() + " changed; try again"));
            return true;
        }
        FlotillaException refusal = unsupportedError(request.groupId(), membership, feature, services);
        if (refusal != null) {
            services.fail(request, refusal);
            return true;
        }
        raft.step(
                new LocalInput.SetFeatures(new GroupFeatures(
                        commonFeatures(membership, services) | feature, leaseMs, destroy, compression)),
                nowNs);
        return false;
    }

    /** Returns the error that names a member without {@code feature}; null if all support it. */
    static @Nullable FlotillaException unsupportedError(
            long groupId, Membership membership, long feature, ReplicaServices services) {
        for (String host : invitedHosts(membership)) {
            if (!membership.features().supports(feature) && (services.featuresOf(host) & feature) == 0) {
                return new FlotillaException.Unsupported("host " + host + ", a member of group " + groupId
                        + ", is not known to support " + nameOf(feature) + "; upgrade and start it, or remove it");
            }
        }
        return null;
    }

    /**
     * The feature bits that every member supports, except unused ones of {@link #RECORDED_ON_USE}.
     */
    static long commonFeatures(Membership membership, ReplicaServices services) {
        return membership.features().supported()
                | invitedHosts(membership).stream()
                        .mapToLong(services::featuresOf)
                        .reduce(GroupFeatures.known() & ~RECORDED_ON_USE, (a, b) -> a & b);
    }

    /**
     * The members' hosts, except those of learners that have no recorded store. Such a learner is invited only once
     * its host has the group's features.
     */
    private static List<String> invitedHosts(Membership membership) {
        return membership.members().values().stream()
                .filter(member -> member.role() != MemberRole.LEARNER || member.storeIncarnation() != 0)
                .map(Member::hostId)
                .toList();
    }

    private static String nameOf(long feature) {
        if (feature == GroupFeatures.SESSIONS) {
            return "sessions";
        } else if (feature == GroupFeatures.LEASES) {
            return "leases";
        } else if (feature == GroupFeatures.COMPRESSION) {
            return "compression";
        } else if (feature == GroupFeatures.TIME) {
            return "group time";
        } else if (feature == GroupFeatures.REGISTRY) {
            return "the group registry";
        }
        return feature == GroupFeatures.WITNESSES ? "witnesses" : "destroying groups";
    }
}
