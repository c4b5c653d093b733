package io.flotilla.sim.check;

import io.flotilla.codec.StoredRecord.GroupRecord;
import io.flotilla.model.HardState;
import io.flotilla.model.LogWrite;
import io.flotilla.model.Membership;
import io.flotilla.raft.Repair;
import io.flotilla.sim.Setting;
import io.flotilla.sim.Shape;
import io.flotilla.sim.SimHost;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Finds the history to which a replica belongs. Raft's guarantees hold within one history, which begins with a
 * bootstrap, an import or a repair. Several histories of one group id can be active at the same time.
 *
 * <p>A scenario declares its groups, and each has one history. On a stage, histories are learned from the stores.
 */
final class GroupHistories {
    private record Incarnation(long groupId, long groupUid) {}

    private record Location(int host, long groupId) {}

    private final List<GroupFacts> all = new ArrayList<>();
    private final Map<Incarnation, GroupFacts> bootstrapped = new HashMap<>();
    private final List<GroupFacts> repairs = new ArrayList<>();
    /** The history of each host's latest replica of a group. */
    private final Map<Location, GroupFacts> located = new HashMap<>();

    /** Adds the groups of a scenario. */
    void declare(Shape shape) {
        for (long id = 1; id <= shape.get(Setting.GROUPS); id++) {
            GroupFacts group = add(new GroupFacts(id, Membership.ofVoters(new TreeMap<>(shape.founders(id)))));
            shape.founders(id).forEach((replicaId, hostId) -> group.add(replicaId, SimHost.indexOf(hostId)));
            for (int host = 0; host < shape.get(Setting.HOSTS); host++) {
                located.put(new Location(host, id), group);
            }
        }
    }

    /** In the order in which they began. */
    List<GroupFacts> all() {
        return all;
    }

    /** The history that the host with this index follows; null if it has never stored the group. */
    @Nullable
    GroupFacts on(int host, long groupId) {
        return located.get(new Location(host, groupId));
    }

    /** A host has stored the record of a new replica. */
    void onCreated(SimHost host, GroupRecord record) {
        GroupFacts group = bootstrapped.computeIfAbsent(
                new Incarnation(record.groupId(), record.groupUid()),
                key -> add(new GroupFacts(record.groupId(), record.initialMembership())));
        for (GroupFacts repaired : repairs) {
            if (hasInvited(repaired, record)) {
                group = repaired;
            }
        }
        if (group.find(record.replicaId()) == null) {
            group.add(record.replicaId(), host.index()).witness =
                    record.initialMembership().isWitness(record.replicaId());
        }
        located.put(new Location(host.index(), group.id), group);
    }

    /** Whether a leader of this history added the replica. The only voter in a new member's record is that leader. */
    private static boolean hasInvited(GroupFacts repaired, GroupRecord record) {
        Members afterRepair = repaired.members(repaired.committed, repaired.inheritedIndex);
        return repaired.groupUid == record.groupUid()
                && record.replicaId() > afterRepair.membership().highestReplicaId()
                && repaired.find(record.initialMembership().voters().firstKey()) != null;
    }

    /**
     * Recognizes the writes that begin a history. An import is a snapshot as a group's first write. In a repair, the
     * survivor begins a new history, and the other replicas stay in the old one.
     */
    void beforeWrite(SimHost host, LogWrite write) {
        GroupFacts group = on(host.index(), write.key().groupId());
        ReplicaFacts replica = group == null ? null : group.find(write.key().replicaId());
        if (group == null || replica == null || group.waived) {
            return;
        }
        if (group.groupUid == 0 && write.start() != null) {
            group.onImport(write.start());
        } else if (isRepair(replica, write)) {
            GroupFacts repaired = add(group.repairedFrom(replica, write.blocks().get(0)));
            repairs.add(repaired);
            located.put(new Location(replica.host, group.id), repaired);
            replica.gone = true;
        }
    }

    private static boolean isRepair(ReplicaFacts replica, LogWrite write) {
        HardState state = write.hardState();
        return state != null
                && state.vote() == replica.id
                && state.term() == Repair.nextTerm(replica.durableTerm, replica.id)
                && write.blocks().size() == 1;
    }

    private GroupFacts add(GroupFacts group) {
        all.add(group);
        return group;
    }
}
