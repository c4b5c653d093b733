package io.flotilla.model.internal;

import io.flotilla.model.Member;
import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The store incarnations and addresses of peers as known to one host, by host id.
 *
 * @param latest the incarnation in each peer's latest handshake
 * @param first the incarnation in each peer's first handshake; used when a membership specifies none
 * @param addresses the known addresses
 */
public record KnownStores(
        SortedMap<String, Long> latest, SortedMap<String, Long> first, SortedMap<String, String> addresses) {
    /** Creates an instance without addresses. */
    public KnownStores(SortedMap<String, Long> latest, SortedMap<String, Long> first) {
        this(latest, first, Collections.emptySortedMap());
    }

    /** Returns a copy with the given {@code addresses}. */
    public KnownStores at(SortedMap<String, String> newAddresses) {
        return new KnownStores(latest, first, newAddresses);
    }

    /** Returns a copy in which the hosts that match {@code excluded} have no latest store. */
    public KnownStores without(Predicate<String> excluded) {
        SortedMap<String, Long> kept = new TreeMap<>(latest);
        kept.keySet().removeIf(excluded);
        return new KnownStores(kept, first, addresses);
    }

    /**
     * Returns whether the member's host now has a different store incarnation, so that its votes and acknowledged
     * entries are lost.
     */
    public boolean isLost(Member member) {
        Long now = latest.get(member.hostId());
        Long counted =
                member.storeIncarnation() != 0 ? Long.valueOf(member.storeIncarnation()) : first.get(member.hostId());
        return now != null && counted != null && !now.equals(counted);
    }

    /** Returns the store incarnation for a new member on that host; null before the first handshake with it. */
    public @Nullable Long of(String hostId) {
        return latest.get(hostId);
    }
}
