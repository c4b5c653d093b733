package io.flotilla.replica;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.codec.Handshake;
import io.flotilla.model.Compression;
import io.flotilla.model.GroupFeatures;
import io.flotilla.model.LocalInput;
import io.flotilla.model.Member;
import io.flotilla.model.MemberRole;
import io.flotilla.model.Membership;
import io.flotilla.raft.RaftNode;
import io.flotilla.raft.RoleKind;
import io.flotilla.request.FeatureRequest;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Records on the leader that a group uses a feature, provided that every member supports it. */
final class FeatureChange {
    /** These bits are recorded only when a group uses them, so that hosts of release 0.3 can join other groups. */
    private static final long RECORDED_ON_USE = GroupFeatures.TIME
            | GroupFeatures.COMPRESSION
            | GroupFeatures.REGISTRY
            | GroupFeatures.APPLICATION_VERSIONS
            | GroupFeatures.LARGE_COMMANDS
            | GroupFeatures.SHARD_MESSAGES
            | GroupFeatures.SHARD_FORMAT_4
            | GroupFeatures.SHARD_FORMAT_5;

    private FeatureChange() {}

    /**
     * Takes the next step, and returns whether the caller has been answered. Call only after a {@link CommitBarrier} is
     * reached.
     */
    static boolean advance(FeatureRequest request, RaftNode raft, PeerStatus peers, Responder responder, long nowNs) {
        long feature = request.use().feature();
        Membership membership = raft.committedMembership().membership();
        GroupFeatures current = membership.features();
        int leaseMs = feature == GroupFeatures.LEASES ? request.use().leaseMs() : current.leaseMs();
        boolean destroy = feature == GroupFeatures.DESTROY;
        Compression compression = current.compression();
        if (feature == GroupFeatures.COMPRESSION) {
            compression = request.use().leaseMs() == 0 ? Compression.NONE : Compression.LZ4;
        }
        int version = current.applicationVersion();
        if (feature == GroupFeatures.APPLICATION_VERSIONS) {
            version = Math.max(version, request.use().leaseMs());
        }
        if (!destroy
                && version == current.applicationVersion()
                && compression == current.compression()
                && leaseMs == current.leaseMs()
                && (current.supports(feature)
                        || feature == GroupFeatures.LEASES
                        || feature == GroupFeatures.COMPRESSION)) {
            responder.runCallback(() -> request.answer(null));
            return true;
        }
        if (raft.role() != RoleKind.LEADER) {
            responder.fail(
                    request,
                    new FlotillaException.LeadershipLost(
                            Outcome.UNKNOWN, "the leader of group " + request.groupId() + " changed; try again"));
            return true;
        }
        FlotillaException refusal = feature == GroupFeatures.APPLICATION_VERSIONS
                ? behindError(request.groupId(), membership, version, peers)
                : unsupportedError(request.groupId(), membership, feature, peers);
        if (refusal != null) {
            responder.fail(request, refusal);
            return true;
        }
        raft.step(
                new LocalInput.SetFeatures(new GroupFeatures(
                        commonFeatures(membership, peers) | feature, leaseMs, destroy, compression, version)),
                nowNs);
        return false;
    }

    /**
     * Appends a membership entry with a feature that every member supports, unless the leader cannot change its
     * membership now.
     */
    static void tryRecord(long feature, RaftNode raft, PeerStatus peers, long nowNs) {
        if (raft.canPropose()) {
            GroupFeatures current = raft.membership().features();
            raft.step(
                    new LocalInput.SetFeatures(new GroupFeatures(
                            commonFeatures(raft.membership(), peers) | feature,
                            current.leaseMs(),
                            false,
                            current.compression(),
                            current.applicationVersion())),
                    nowNs);
        }
    }

    /** Returns the error that names a member without {@code feature}; null if all support it. */
    static @Nullable FlotillaException unsupportedError(
            long groupId, Membership membership, long feature, PeerStatus peers) {
        for (String host : invitedHosts(membership)) {
            if (!membership.features().supports(feature) && (peers.featuresOf(host) & feature) == 0) {
                return new FlotillaException.Unsupported("host " + host + ", a member of group " + groupId
                        + ", is not known to support " + nameOf(feature) + "; upgrade and start it, or remove it");
            }
        }
        return null;
    }

    /**
     * Returns the error that names all members that cannot apply {@code version}; null if there is none. A witness
     * needs only the bit.
     */
    private static @Nullable FlotillaException behindError(
            long groupId, Membership membership, int version, PeerStatus peers) {
        List<String> behind = new ArrayList<>();
        for (Member member : membership.members().values()) {
            long features = peers.featuresOf(member.hostId());
            if (!isInvited(member)) {
                continue;
            }
            if ((features & GroupFeatures.APPLICATION_VERSIONS) == 0) {
                behind.add(member.hostId() + " (not known to support application versions)");
            } else if (!member.witness() && Handshake.applicationVersion(features) < version) {
                behind.add(member.hostId() + " (version " + Handshake.applicationVersion(features) + ")");
            }
        }
        return behind.isEmpty()
                ? null
                : new FlotillaException.Unsupported("group " + groupId + " cannot require application version "
                        + version + ", because these hosts are behind: " + String.join(", ", behind)
                        + "; upgrade and start them, or remove them");
    }

    /**
     * The feature bits that every member supports, except unused ones of {@link #RECORDED_ON_USE}.
     */
    static long commonFeatures(Membership membership, PeerStatus peers) {
        return membership.features().supported()
                | invitedHosts(membership).stream()
                        .mapToLong(peers::featuresOf)
                        .reduce(GroupFeatures.known() & ~RECORDED_ON_USE, (a, b) -> a & b);
    }

    /**
     * The members' hosts, except those of learners that have no recorded store. Such a learner is invited only once
     * its host has the group's features.
     */
    private static List<String> invitedHosts(Membership membership) {
        return membership.members().values().stream()
                .filter(FeatureChange::isInvited)
                .map(Member::hostId)
                .toList();
    }

    private static boolean isInvited(Member member) {
        return member.role() != MemberRole.LEARNER || member.storeIncarnation() != 0;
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
        } else if (feature == GroupFeatures.LARGE_COMMANDS) {
            return "large commands";
        } else if (feature == GroupFeatures.SHARD_MESSAGES) {
            return "messages between keys";
        } else if (feature == GroupFeatures.SHARD_FORMAT_4) {
            return "format 4 of the shards";
        } else if (feature == GroupFeatures.SHARD_FORMAT_5) {
            return "format 5 of the shards";
        }
        return feature == GroupFeatures.WITNESSES ? "witnesses" : "destroying groups";
    }
}
