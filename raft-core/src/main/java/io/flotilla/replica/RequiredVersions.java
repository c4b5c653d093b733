package io.flotilla.replica;

import io.flotilla.codec.Handshake;
import io.flotilla.model.MembershipEntry;
import io.flotilla.raft.RaftNode;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The application versions that a replica's log requires, and how far this host can apply it. Only a group that requires a version has
 * this object. Immutable.
 *
 * <p>Safety argument. A version takes effect at its membership entry, and only rises. A new kind of command is proposed after that entry
 * is committed. So a host that stops before the first entry above its own version never sees such a command.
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
    static @Nullable RequiredVersions of(RaftNode raft, ReplicaHandle handle, ReplicaServices services) {
        return raft.membership().features().applicationVersion() == 0 || handle.isWitness()
                ? null
                : new RequiredVersions(
                        raft.memberships(), Handshake.applicationVersion(services.featuresOf(services.hostId())));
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
