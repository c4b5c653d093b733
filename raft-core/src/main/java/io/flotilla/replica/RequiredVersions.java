package io.flotilla.replica;

import io.flotilla.ProblemKind;
import io.flotilla.codec.Handshake;
import io.flotilla.model.Member;
import io.flotilla.model.MembershipEntry;
import io.flotilla.raft.RaftNode;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The application versions that a replica's log requires, and how far this host can apply it. Only a group that
 * requires a version has this object. Immutable.
 *
 * <p>Safety argument. A version takes effect at its membership entry, and only rises. A new kind of command is proposed
 * after that entry is committed. So a host that stops before the first entry above its own version never sees such a
 * command.
 */
final class RequiredVersions {
    /** The version at the start of the log. */
    private final int firstVersion;
    /** The membership entries that raise the version, ascending. */
    private final List<MembershipEntry> raises = new ArrayList<>(1);

    private final long applyLimit;

    private RequiredVersions(List<MembershipEntry> memberships, int hostVersion) {
        firstVersion = versionOf(memberships.get(0));
        int version = firstVersion;
        long limit = version > hostVersion ? 0 : Long.MAX_VALUE;
        for (MembershipEntry entry : memberships) {
            if (versionOf(entry) > version) {
                version = versionOf(entry);
                raises.add(entry);
                limit = version > hostVersion ? Math.min(limit, entry.index() - 1) : limit;
            }
        }
        this.applyLimit = limit;
    }

    /** Returns null if the log requires no version, or the replica is a witness, which applies no commands. */
    static @Nullable RequiredVersions of(RaftNode raft, ReplicaHandle handle, PeerStatus peers, String hostId) {
        return raft.membership().features().applicationVersion() == 0 || handle.isWitness()
                ? null
                : new RequiredVersions(raft.memberships(), Handshake.applicationVersion(peers.featuresOf(hostId)));
    }

    /**
     * Whether the member has a state machine, and its host is known to be too old for the entry or snapshot at
     * {@code index}. An index before the log counts as its start.
     */
    static boolean isTooOld(RaftNode raft, PeerStatus peers, Member member, long index) {
        long features = peers.featuresOf(member.hostId());
        return !member.witness()
                && features != 0
                && raft.membership().features().applicationVersion() != 0
                && index > new RequiredVersions(raft.memberships(), Handshake.applicationVersion(features)).applyLimit;
    }

    /** The members that wait for an upgrade. */
    static List<Symptom> oldMembers(RaftNode raft, PeerStatus peers) {
        int required = raft.membership().features().applicationVersion();
        if (required == 0) {
            return List.of();
        }
        return raft.membership().members().values().stream()
                .filter(member -> isTooOld(raft, peers, member, raft.lastIndex()))
                .map(member -> new Symptom(
                        ProblemKind.NEEDS_UPGRADE,
                        0,
                        member.hostId(),
                        "host " + member.hostId() + " has application version "
                                + Handshake.applicationVersion(peers.featuresOf(member.hostId()))
                                + ", but the group requires "
                                + required + "; upgrade that host"))
                .toList();
    }

    private static int versionOf(MembershipEntry entry) {
        return entry.membership().features().applicationVersion();
    }

    /** The last index that this host may apply; {@code Long.MAX_VALUE} if it can apply the whole log. */
    long applyLimit() {
        return applyLimit;
    }

    /** The version in force at {@code index}. */
    int versionAt(long index) {
        int version = firstVersion;
        for (int i = 0; i < raises.size() && raises.get(i).index() <= index; i++) {
            version = versionOf(raises.get(i));
        }
        return version;
    }

    /** The last index that has the same version as {@code index}. */
    long lastIndexOfVersionAt(long index) {
        for (int i = 0; i < raises.size(); i++) {
            if (raises.get(i).index() > index) {
                return raises.get(i).index() - 1;
            }
        }
        return Long.MAX_VALUE;
    }

    int newestVersion() {
        return versionAt(Long.MAX_VALUE);
    }
}
