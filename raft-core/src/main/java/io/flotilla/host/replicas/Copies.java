package io.flotilla.host.replicas;

import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.ReplicaRole;
import io.flotilla.engine.identity.PeerIncarnations;
import io.flotilla.model.GroupFeatures;
import io.flotilla.model.Member;
import io.flotilla.model.MemberRole;
import io.flotilla.model.Membership;
import io.flotilla.model.ReplicaKey;
import io.flotilla.model.internal.KnownStores;
import io.flotilla.placement.Placement;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.replica.ReplicaHandle;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Compares the members of groups with the placement configuration. Thread safe.
 *
 * @param placement returns null on a host without placement
 */
public record Copies(
        PeerIncarnations peers,
        LocalReplicas replicas,
        ReplicaLifecycle lifecycle,
        Supplier<@Nullable Placement> placement) {
    private static final int MAX_LINES = 20;

    /** A group with fewer copies than configured. */
    public record Shortage(int copies, int wanted) {}

    public @Nullable PlacementConfig config() {
        Placement found = placement.get();
        return found == null ? null : found.cached();
    }

    /** Whether placement chooses the members of the group. */
    public boolean isPlaced(long groupId) {
        PlacementConfig config = config();
        return config != null && (config.manages(groupId) || groupId == Placement.METADATA_GROUP);
    }

    /** Whether the member's host has come back with another log store than the one that this host expects. */
    public boolean seemsLost(long groupId, Member member) {
        return peers.initialStores().applyTo(peers.stores(), groupId).isLost(member);
    }

    /**
     * Whether a member that {@link #seemsLost} is known to be lost. A host that has joined the group later may not know
     * the store of an initial member.
     */
    public boolean isLossCertain(long groupId, Membership membership, Member member) {
        return member.target() == MemberRole.LEAVING || peers.knowsStoreOf(groupId, membership, member);
    }

    /** How many more voters a group that {@link #isPlaced} should have; otherwise 0. Lost ones do not count. */
    public int missingVoters(long groupId, Membership membership) {
        PlacementConfig config = config();
        return config == null || !isPlaced(groupId)
                ? 0
                : config.replicasOf(groupId)
                        - count(groupId, membership, MemberRole.VOTER)
                        - count(groupId, membership, MemberRole.WITNESS);
    }

    private int count(long groupId, Membership membership, MemberRole role) {
        KnownStores stores = peers.initialStores().applyTo(peers.stores(), groupId);
        return (int) membership.members().values().stream()
                .filter(member -> member.role() == role && !stores.isLost(member))
                .count();
    }

    /** By group id: the managed groups that have too few copies, and a voter here that runs or has failed. */
    public SortedMap<Long, Shortage> underReplicated() {
        SortedMap<Long, Shortage> groups = new TreeMap<>();
        PlacementConfig config = config();
        if (config == null) {
            return groups;
        }
        for (long groupId : lifecycle.failures().openFailures().keySet()) {
            addFailed(groups, config, groupId);
        }
        for (ReplicaHandle handle : replicas.all()) {
            boolean failed = handle.status().hasFailed();
            if (handle.committedMembership() != null && !handle.isRemoved()) {
                add(
                        groups,
                        config,
                        handle.key(),
                        handle.membership(),
                        !failed && !handle.isDamaged(),
                        handle.status().role() == ReplicaRole.FOLLOWER
                                && handle.leader().isKnown());
            } else if (failed && !handle.isRemoved()) {
                addFailed(groups, config, handle.config().groupId());
            }
        }
        return groups;
    }

    /** A replica that has failed before it became active has only its stored membership. */
    private void addFailed(SortedMap<Long, Shortage> groups, PlacementConfig config, long groupId) {
        ReplicaCatalog.Entry entry = lifecycle.slots.recorded(groupId);
        if (entry != null) {
            List<Membership> stored = CurrentMembers.ofStopped(entry);
            add(groups, config, entry.key(), stored.get(stored.size() - 1), false, false);
        }
    }

    private void add(
            SortedMap<Long, Shortage> groups,
            PlacementConfig config,
            ReplicaKey own,
            Membership membership,
            boolean isSound,
            boolean follows) {
        long groupId = own.groupId();
        if (config.manages(groupId) && membership.voters().containsKey(own.replicaId())) {
            int copies = count(groupId, membership, MemberRole.VOTER) - (isSound ? 0 : 1);
            int wanted = config.replicasOf(groupId);
            if (follows && copies < wanted) {
                // A follower hears from no other follower, so it leaves a loss that it only suspects to the leader.
                copies += (int) membership.members().values().stream()
                        .filter(member -> member.role() == MemberRole.VOTER && seemsLost(groupId, member))
                        .filter(member -> !isLossCertain(groupId, membership, member))
                        .count();
            }
            if (copies < wanted) {
                groups.put(groupId, new Shortage(copies, wanted));
            }
        }
    }

    private String describeUnfit(ReplicaHandle own) {
        PlacementConfig config = config();
        List<String> unfit = config == null || !own.membership().features().supports(GroupFeatures.RUNS)
                ? List.of()
                : config.hosts().keySet().stream().filter(peers::lacksRuns).toList();
        return describeUnfit(unfit);
    }

    /** A further sentence about the hosts that cannot read a group's log; empty if there are none. */
    public static String describeUnfit(List<String> unfit) {
        return unfit.isEmpty()
                ? ""
                : ". Hosts " + unfit + " can get no copy while they run release 0.13, or allow a rollback to it";
    }

    /** The problems for the host's health. */
    public List<Problem> problems() {
        SortedMap<Long, Shortage> groups = underReplicated();
        List<Problem> problems = new ArrayList<>();
        groups.entrySet().stream().limit(MAX_LINES).forEach(group -> {
            Shortage shortage = group.getValue();
            ReplicaHandle own = replicas.get(group.getKey());
            if (own == null || own.status().hasFailed()) {
                // It hears nothing from its group, so the others may have failed in the same way.
                problems.add(
                        Problem.ofGroup(
                                ProblemKind.TOO_FEW_COPIES,
                                group.getKey(),
                                "group " + group.getKey()
                                        + " has no working copy on this host; check those on its other hosts before you stop one"));
                return;
            }
            problems.add(Problem.ofGroup(
                    ProblemKind.TOO_FEW_COPIES,
                    group.getKey(),
                    "group " + group.getKey() + " has only " + shortage.copies + " of " + shortage.wanted
                            + " copies; stop none of its hosts until it has all copies. Placement adds the copies,"
                            + " except in a group with a witness or a permanent learner: there, add a voter yourself"
                            + describeUnfit(own)));
        });
        if (groups.size() > MAX_LINES) {
            problems.add(Problem.of(
                    ProblemKind.TOO_FEW_COPIES, (groups.size() - MAX_LINES) + " more groups have too few copies"));
        }
        return problems;
    }
}
