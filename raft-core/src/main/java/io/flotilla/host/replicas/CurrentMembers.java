package io.flotilla.host.replicas;

import io.flotilla.model.Membership;
import io.flotilla.model.MembershipEntry;
import io.flotilla.raft.InitialState;
import io.flotilla.replica.ReplicaHandle;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Finds the hosts that are in the current membership of a host's replicas, running or stopped. Thread safe. */
public record CurrentMembers(ReplicaCatalog catalog, LocalReplicas replicas) {
    /** Looks at every replica. */
    public Set<String> hosts() {
        Set<String> hosts = new TreeSet<>();
        for (ReplicaCatalog.Entry entry : catalog.all()) {
            ReplicaHandle handle = replicas.get(entry.group.groupId());
            if (handle != null && handle.isRemoved()) {
                continue;
            }
            List<Membership> running = handle == null ? List.of() : ofRunning(handle);
            for (Membership membership : running.isEmpty() ? ofStopped(entry) : withInvitation(entry, running)) {
                membership.members().values().forEach(member -> hosts.add(member.hostId()));
            }
        }
        return hosts;
    }

    /** The name of a group, as far as its replica here knows it; empty for none. */
    public String nameOf(long groupId) {
        ReplicaCatalog.Entry entry = catalog.get(groupId);
        ReplicaHandle handle = replicas.get(groupId);
        return Stream.concat(
                        handle == null ? Stream.empty() : Stream.of(handle.membership()),
                        entry == null ? Stream.empty() : ofStopped(entry).stream())
                .map(membership -> membership.features().name())
                .filter(name -> !name.isEmpty())
                .findFirst()
                .orElse("");
    }

    /** The committed and the latest membership; empty if the replica has not been active. */
    public static List<Membership> ofRunning(ReplicaHandle handle) {
        MembershipEntry committed = handle.committedMembership();
        return committed == null ? List.of() : List.of(committed.membership(), handle.membership());
    }

    /** The last membership that is known to be committed, and the later ones. */
    public static List<Membership> ofStopped(ReplicaCatalog.Entry entry) {
        InitialState state = entry.restart;
        if (state == null) {
            return withInvitation(entry, entry.lastMemberships);
        }
        List<Membership> current = new ArrayList<>();
        for (MembershipEntry each : state.memberships()) {
            if (each.index() <= state.hardState().commit()) {
                current.clear();
            }
            current.add(each.membership());
        }
        return withInvitation(entry, current);
    }

    /** A replica that has not reached its own addition in the log finds the present members only in its invitation. */
    private static List<Membership> withInvitation(ReplicaCatalog.Entry entry, List<Membership> memberships) {
        if (memberships.stream().anyMatch(each -> each.members().containsKey(entry.group.replicaId()))) {
            return memberships;
        }
        List<Membership> all = new ArrayList<>(memberships);
        all.add(entry.group.initialMembership());
        return all;
    }
}
