package io.flotilla.engine.identity;

import io.flotilla.codec.RecordCodec;
import io.flotilla.codec.StoredRecord.GroupRecord;
import io.flotilla.codec.StoredRecord.MembershipsRecord;
import io.flotilla.model.Member;
import io.flotilla.model.Membership;
import io.flotilla.model.MembershipEntry;
import io.flotilla.model.internal.KnownStores;
import io.flotilla.spi.WriteBatch.RecordWrite;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * Records which log store represents an initial member if the member's host was wiped before the group was created.
 * Thread safe.
 *
 * <p>An initial membership names no stores, so a member normally is represented by the first store that this host has
 * seen for its host. If the host is known to have another store when the local replica is created, the replica is bound
 * to that store instead, permanently. Only such groups have an entry here. An entry for this host itself means that the
 * other initial members have accepted its store.
 */
public final class InitialStores {
    /** The bound store incarnations, by group id and then host id. The inner maps are never modified. */
    private final Map<Long, Map<String, Long>> byGroup = new ConcurrentSkipListMap<>();

    void restore(Map<String, byte[]> records) {
        records.forEach((key, bytes) -> {
            if (key.startsWith(RecordKeys.INITIAL_STORES_PREFIX)) {
                MembershipsRecord record = HostIdentity.decode(key, bytes, MembershipsRecord.class);
                Map<String, Long> stores = new TreeMap<>();
                for (Member member :
                        record.entries().get(0).membership().members().values()) {
                    if (member.storeIncarnation() != 0) {
                        stores.put(member.hostId(), member.storeIncarnation());
                    }
                }
                byGroup.put(record.groupId(), stores);
            }
        });
    }

    /** The store to which the group's initial member on that host is bound; 0 if the host's first store counts. */
    public long storeOf(long groupId, String hostId) {
        return byGroup.isEmpty() ? 0 : of(groupId).getOrDefault(hostId, 0L);
    }

    /**
     * If an initial member's host is known to have been wiped, binds the member to that host's latest store. Returns
     * the record to write with the new replica's first entry; null if no member is bound.
     */
    public @Nullable RecordWrite bind(GroupRecord group, KnownStores known) {
        Map<String, Long> stores = new TreeMap<>();
        for (Member member : group.initialMembership().members().values()) {
            if (known.isLost(member)) {
                stores.put(member.hostId(), known.latest().get(member.hostId()));
            }
        }
        forget(group.groupId());
        return stores.isEmpty() ? null : put(group.groupId(), group.groupUid(), group.initialMembership(), stores);
    }

    /** Records that the other initial members have accepted this host's store, and returns the record to write. */
    public RecordWrite recordAcceptance(
            long groupId, long groupUid, Membership initial, String ownHostId, long ownStore) {
        Map<String, Long> stores = new TreeMap<>(of(groupId));
        stores.put(ownHostId, ownStore);
        return put(groupId, groupUid, initial, stores);
    }

    /**
     * Remembers, in memory only, the store on which an initial member is active. Used if the local replica joined the
     * group later.
     */
    public void rememberActiveStore(long groupId, String hostId, long store) {
        Map<String, Long> stores = new TreeMap<>(of(groupId));
        stores.putIfAbsent(hostId, store);
        byGroup.put(groupId, stores);
    }

    /** Forgets the bound stores of a group whose local replica was deleted. */
    public void forget(long groupId) {
        byGroup.remove(groupId);
    }

    /** Returns {@code known} with the group's bound stores in place of the hosts' first stores. */
    public KnownStores applyTo(KnownStores known, long groupId) {
        Map<String, Long> bound = of(groupId);
        if (bound.isEmpty()) {
            return known;
        }
        SortedMap<String, Long> first = new TreeMap<>(known.first());
        first.putAll(bound);
        return new KnownStores(known.latest(), first, known.addresses());
    }

    private Map<String, Long> of(long groupId) {
        return byGroup.getOrDefault(groupId, Collections.emptyMap());
    }

    private RecordWrite put(long groupId, long groupUid, Membership initial, Map<String, Long> stores) {
        byGroup.put(groupId, stores);
        SortedMap<Long, Member> members = new TreeMap<>(initial.members());
        members.replaceAll((id, member) -> member.withStore(stores.getOrDefault(member.hostId(), 0L)));
        Membership bound = Membership.of(members, initial.outgoing(), initial.highestReplicaId());
        return new RecordWrite(
                RecordKeys.initialStoresKey(groupId),
                RecordCodec.encode(
                        new MembershipsRecord(groupId, groupUid, List.of(new MembershipEntry(1, 1, bound)))));
    }
}
