package io.flotilla.engine.hibernation;

import io.flotilla.engine.flow.PeerLinks;
import io.flotilla.model.Member;
import io.flotilla.model.MemberRole;
import io.flotilla.model.Membership;
import io.flotilla.raft.RoleKind;
import io.flotilla.replica.Replica;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * The hosts that are down, and for which sleeping leaders wait with an invitation or a membership change. A host that
 * has no replica yet cannot wake its leader, so the worker watches the host for all those groups. Owned by that worker.
 *
 * <p>Liveness: a leader sleeps only just after {@link #tryAwait} has listed the host, and the host leaves the list only
 * when its leaders are queued here. Each check wakes some of them.
 *
 * <p>The changes that have waited could all continue at once, and would overload every host. So they get the room that
 * the worker's other changes leave.
 */
final class AwaitedHosts {
    /** A connected host answers a probe every second. */
    private static final long DOWN_NS = 3_000_000_000L;

    /** This many leaders wake at each check, even if other changes never end. */
    private static final int MIN_WAKES = 2;

    private final PeerLinks links;
    private final ElectionScheduler scheduler;
    private final Set<String> hosts = new TreeSet<>();

    private final Set<Replica> queued = new LinkedHashSet<>();
    private final int maxChanges;

    AwaitedHosts(PeerLinks links, ElectionScheduler scheduler, int maxChanges) {
        this.maxChanges = maxChanges;
        this.links = links;
        this.scheduler = scheduler;
    }

    /** Returns whether the host is down. If so, its return wakes the leaders that wait for it. */
    boolean tryAwait(String host) {
        boolean down = isDown(host);
        if (down) {
            hosts.add(host);
        }
        return down;
    }

    /** Wakes some of the leaders whose host has returned. Call several times a second. */
    void check() {
        for (String host : hosts.isEmpty() ? List.<String>of() : List.copyOf(hosts)) {
            if (!isDown(host)) {
                hosts.remove(host);
                scheduler.groups().all().stream()
                        .filter(replica -> waitsFor(replica, host))
                        .forEach(queued::add);
            }
        }
        if (!queued.isEmpty()) {
            wakeSome();
        }
    }

    private void wakeSome() {
        long changing = scheduler.groups().leaders().all().stream()
                .filter(leader -> leader.raft().membership().isChanging())
                .count();
        long room = Math.max(MIN_WAKES, maxChanges - changing);
        for (Iterator<Replica> next = queued.iterator(); room > 0 && next.hasNext(); ) {
            Replica replica = next.next();
            next.remove();
            if (scheduler.groups().contains(replica) && !replica.sleep().isAwake()) {
                scheduler.queueToWake(replica);
                room--;
            }
        }
    }

    /** Whether {@link #check} has leaders to wake, and so must be called soon. */
    boolean hasQueued() {
        return !queued.isEmpty();
    }

    /** Whether {@link #check} will wake that leader for that host, in its turn. */
    boolean willWake(Replica replica, String host) {
        return queued.contains(replica) || (hosts.contains(host) && waitsFor(replica, host));
    }

    /** Lets a leader that has woken record the store of a learner whose host has connected in the meantime. */
    void onWoken(Replica replica) {
        if (replica.raft().role() != RoleKind.LEADER) {
            return;
        }
        for (Member member : replica.raft().membership().members().values()) {
            if (member.role() == MemberRole.LEARNER && member.storeIncarnation() == 0) {
                scheduler.groups().leaders().recordStores(replica, scheduler.peers());
                return;
            }
        }
    }

    private boolean isDown(String host) {
        return links.isSilent(host, DOWN_NS, scheduler.timers().nowNs());
    }

    private static boolean waitsFor(Replica replica, String host) {
        long member = replica.raft().role() == RoleKind.LEADER ? replica.memberOn(host) : 0;
        Membership membership = replica.raft().membership();
        return member != 0 && (membership.isChanging() || membership.learners().containsKey(member));
    }
}
