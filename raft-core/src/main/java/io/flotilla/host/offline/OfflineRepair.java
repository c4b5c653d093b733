package io.flotilla.host.offline;

import io.flotilla.FlotillaException;
import io.flotilla.RepairPlan;
import io.flotilla.codec.MembershipCodec;
import io.flotilla.codec.StoredRecord.GroupRecord;
import io.flotilla.codec.StoredRecord.MembershipsRecord;
import io.flotilla.codec.StoredRecord.QuarantineRecord;
import io.flotilla.codec.StoredRecord.RemovedRecord;
import io.flotilla.codec.StoredRecord.SeenRecord;
import io.flotilla.engine.identity.RecordKeys;
import io.flotilla.host.replicas.DirectoryOwner;
import io.flotilla.host.replicas.ReplicaCatalog;
import io.flotilla.model.EntryBlock;
import io.flotilla.model.HardState;
import io.flotilla.model.LogWrite;
import io.flotilla.model.Member;
import io.flotilla.model.MemberRole;
import io.flotilla.model.Membership;
import io.flotilla.model.MembershipEntry;
import io.flotilla.model.ReplicaKey;
import io.flotilla.model.TermRuns;
import io.flotilla.model.internal.EntryBlockBuilder;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.raft.Repair;
import io.flotilla.spi.RecoveredLog;
import io.flotilla.spi.WriteBatch;
import io.flotilla.spi.WriteBatch.RecordWrite;
import io.flotilla.statemachine.directory.ReplicaDirectory;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Repairs groups and discards replicas for {@link io.flotilla.StoppedHost}. Not thread safe. */
public final class OfflineRepair {
    private static final Logger LOG = LoggerFactory.getLogger(OfflineRepair.class);

    /** A repair skips this many replica ids, because lost members may have assigned them. */
    private static final long PASSED_IDS = 1000;

    private final StoredHost host;

    public OfflineRepair(StoredHost host) {
        this.host = host;
    }

    public List<RepairPlan> plans() {
        host.requireOpen();
        List<RepairPlan> plans = new ArrayList<>();
        for (String key : host.records.keySet()) {
            if (RecordKeys.isGroupKey(key)) {
                plans.add(plan(host.record(key, GroupRecord.class)));
            }
        }
        plans.sort((one, other) -> Long.compare(one.groupId(), other.groupId()));
        return plans;
    }

    public RepairPlan plan(long groupId) {
        return plan(host.groupRecord(groupId));
    }

    private RepairPlan plan(GroupRecord group) {
        ReplicaKey key = new ReplicaKey(group.groupId(), group.replicaId());
        RecoveredLog log = host.logs.get(key);
        if (log == null) {
            return new RepairPlan(
                    key.groupId(),
                    key.replicaId(),
                    0,
                    0,
                    0,
                    group.initialMembership(),
                    group.initialMembership(),
                    "its log is not in the store");
        }
        List<MembershipEntry> memberships = memberships(group, log);
        Membership before = memberships.get(memberships.size() - 1).membership();
        return new RepairPlan(
                key.groupId(),
                key.replicaId(),
                log.terms().lastIndex(),
                log.terms().lastTerm(),
                log.hardState().commit(),
                before,
                soleMembership(key.replicaId(), before),
                obstacle(log, before));
    }

    private @Nullable String obstacle(RecoveredLog log, Membership before) {
        String quarantine = RecordKeys.quarantineKey(log.key().groupId());
        if (host.records.containsKey(quarantine)) {
            return "the local replica is quarantined: "
                    + host.record(quarantine, QuarantineRecord.class).reason();
        }
        Membership initial = host.groupRecord(log.key().groupId()).initialMembership();
        if (initial.isWitness(log.key().replicaId())) {
            return "its replica on this host is a witness and has no data";
        }
        if (log.terms().lastIndex() == 0) {
            return "the local log is empty";
        }
        boolean isAlone = before.members().size() == 1
                && before.members().containsKey(log.key().replicaId());
        if (isAlone) {
            return "this host is already its only member";
        }
        // The registry may still start the other initial members. Only an election shows that most have started before.
        boolean registered = !initial.isPlain();
        return registered && log.terms().lastIndex() == 1
                ? "the local replica has received nothing from a leader, so it has no data; discard it instead"
                : null;
    }

    private List<MembershipEntry> memberships(GroupRecord group, RecoveredLog log) {
        List<MembershipEntry> recorded = ReplicaCatalog.recordedMemberships(group, log, host.records);
        return recorded.isEmpty() ? List.of(new MembershipEntry(1, 1, group.initialMembership())) : recorded;
    }

    private Membership soleMembership(long replicaId, Membership before) {
        Member known = before.members().get(replicaId);
        String address = known == null ? "" : known.address();
        Member only = new Member(
                host.config.hostId(), address, host.identity().storeIncarnation(), MemberRole.VOTER, MemberRole.VOTER);
        SortedMap<Long, Member> members = new TreeMap<>();
        members.put(replicaId, only);
        return Membership.of(members, new TreeSet<>(), before.highestReplicaId() + PASSED_IDS)
                .withFeatures(before.features().with(0));
    }

    /**
     * As {@code StoppedHost.repair}, for a recovery to that generation of the cluster. The group then assigns
     * higher replica ids than the repairs of earlier generations did, also those that this host has missed. A host that
     * has deleted a replica refuses all ids up to that replica's.
     */
    public void repair(RepairPlan plan, int generation) {
        GroupRecord group = host.groupRecord(plan.groupId());
        RepairPlan now = plan(group);
        RecoveredLog log = host.logs.get(new ReplicaKey(group.groupId(), group.replicaId()));
        if (!plan.equals(now) || plan.obstacle() != null || log == null) {
            throw new FlotillaException.InvalidRequest("nothing was repaired: the current plan is \"" + now
                    + "\", but the given plan is \"" + plan + "\"");
        }
        long index = plan.lastIndex() + 1;
        long term = Repair.nextTerm(Math.max(log.hardState().term(), plan.lastTerm()), plan.replicaId());
        Membership after = withIdsOf(generation, plan.after());
        EntryBlock entry = EntryBlockBuilder.single(
                EntryKind.MEMBERSHIP, MembershipCodec.encode(after), index, term, group.groupUid());
        List<MembershipEntry> memberships = new ArrayList<>(memberships(group, log));
        memberships.add(new MembershipEntry(index, term, after));
        HardState hardState = new HardState(term, plan.replicaId(), index);
        long writeId = log.lastWriteId() + 1;
        WriteBatch batch = new WriteBatch();
        batch.writes().add(new LogWrite(log.key(), group.groupUid(), writeId, hardState, index, List.of(entry), 0));
        StoredHost.put(
                batch,
                RecordKeys.membershipsKey(group.groupId()),
                new MembershipsRecord(group.groupId(), group.groupUid(), memberships));
        // Its state is now the group's.
        batch.records().add(new RecordWrite(RecordKeys.differsKey(group.groupId()), null));
        host.save(batch);
        TermRuns terms = log.terms().copy();
        terms.append(index, index, term);
        host.logs.put(log.key(), new RecoveredLog(log.key(), log.groupUid(), hardState, terms, writeId));
    }

    /** Also skips the ids of the generations that the log has missed. A repair's term uses the last three digits. */
    private static Membership withIdsOf(int generation, Membership sole) {
        long highest = sole.highestReplicaId();
        return Membership.of(
                        sole.members(),
                        sole.outgoing(),
                        Math.max(highest, generation * PASSED_IDS + highest % PASSED_IDS))
                .withFeatures(sole.features());
    }

    /**
     * As {@code StoppedHost.reenable}, but these groups may still have other members. The caller must keep their local
     * replicas from starting, with {@code ClusterGuard.mayStart}, until it has deleted or repaired them.
     */
    public void reenable(Set<Long> keptStopped) {
        host.requireOpen();
        String key = RecordKeys.rollbackKey();
        if (!host.records.containsKey(key)) {
            return;
        }
        boolean rolledBack = host.record(key, SeenRecord.class).point().store()
                == host.identity().storeIncarnation();
        List<Long> shared = plans().stream()
                .filter(plan -> !List.copyOf(plan.before().members().keySet()).equals(List.of(plan.replicaId())))
                .map(RepairPlan::groupId)
                .filter(groupId -> !keptStopped.contains(groupId))
                .toList();
        if (rolledBack && !shared.isEmpty()) {
            throw new FlotillaException.InvalidRequest(
                    "this host was rolled back, so its replicas may have lost votes and entries; first repair or discard its "
                            + shared.size() + " groups that have other members, such as group " + shared.get(0));
        }
        WriteBatch batch = new WriteBatch();
        batch.records().add(new RecordWrite(key, null));
        host.save(batch);
    }

    public void discard(long groupId) {
        GroupRecord group = host.groupRecord(groupId);
        WriteBatch batch = new WriteBatch();
        batch.remove(new ReplicaKey(groupId, group.replicaId()));
        // The next start deletes the snapshot files that no record refers to.
        for (String key : RecordKeys.replicaKeys(groupId)) {
            batch.records().add(new RecordWrite(key, null));
        }
        StoredHost.put(
                batch, RecordKeys.removedKey(groupId), new RemovedRecord(groupId, group.replicaId(), group.groupUid()));
        host.save(batch);
        ReplicaKey replica = new ReplicaKey(groupId, group.replicaId());
        host.logs.remove(replica);
        // Only a running host can delete rows of a shared store. The record of the state makes the next start do so.
        ReplicaDirectory directory = host.isInSharedStore(replica) ? null : host.directoryOf(replica);
        try {
            if (directory != null) {
                new DirectoryOwner(host.identity()).deleteIfOwned(directory); // the next start removes its record
            }
        } catch (IOException e) {
            LOG.warn("cannot delete {}; the next start tries again: {}", directory.path(), e.toString());
        }
    }
}
