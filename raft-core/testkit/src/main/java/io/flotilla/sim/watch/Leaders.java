package io.flotilla.sim.watch;

import io.flotilla.GroupInfo;
import io.flotilla.NodeHost;
import io.flotilla.sim.Setting;
import io.flotilla.sim.Shape;
import io.flotilla.sim.SimHost;
import io.flotilla.sim.World;
import io.flotilla.sim.check.GroupFacts;
import io.flotilla.sim.check.Invariant;
import io.flotilla.sim.check.ReplicaFacts;
import java.util.Set;

/**
 * {@link Invariant#NO_VAIN_WORK}: a leader that cannot work must step down. That applies if it has had no contact with
 * a quorum for a few election timeouts (thesis §6.2), if its log store has failed, or if that has stalled for much
 * longer than the engine's timeout while others could lead. Hosts that were recently paused or slow are exempt.
 */
final class Leaders {
    private static final long TIMEOUTS = 5;
    private static final long SLACK_NS = 2_000_000_000L;
    /** The engine's stall timeout is five seconds, and is checked every second. */
    private static final long STORE_TIMEOUT_NS = 10_000_000_000L;

    /** A host notices a failure of its log store within this time. */
    private static final long FAILURE_NS = 500_000_000L;

    private Leaders() {}

    /**
     * The time that a leader has to notice each problem.
     *
     * @param silenceNs no contact with a quorum
     * @param hangNs a stalled log store
     * @param failureNs a failed log store
     */
    record Timeouts(long silenceNs, long hangNs, long failureNs) {
        static Timeouts of(Shape shape) {
            long silenceNs = SLACK_NS + TIMEOUTS * shape.get(Setting.ELECTION_MS) * 1_000_000;
            return new Timeouts(silenceNs, STORE_TIMEOUT_NS + silenceNs, FAILURE_NS);
        }
    }

    static void check(World world, SimHost host, NodeHost node) {
        check(world, host, node, Timeouts.of(world.shape()));
    }

    /** As {@link #check(World, SimHost, NodeHost)}, with other timeouts. */
    static void check(World world, SimHost host, NodeHost node, Timeouts timeouts) {
        long sinceNs = world.nowNs() - timeouts.silenceNs();
        boolean hangs = host.storeOwesNs() > timeouts.hangNs();
        boolean failed = host.disk().failedNs() > timeouts.failureNs();
        if (host.undisturbedSinceNs() > sinceNs) {
            return;
        }
        for (GroupInfo info : node.info().groups()) {
            if (info.leader().replicaId() != info.replicaId()) {
                continue;
            }
            if (failed) {
                throw world.violated(
                        Invariant.NO_VAIN_WORK, host + " leads although its log store has failed: " + info);
            }
            if (hangs
                    && !info.membership().voters().keySet().equals(Set.of(info.replicaId()))
                    && couldOthersLead(world, host, info.groupId(), sinceNs)) {
                throw world.violated(Invariant.NO_VAIN_WORK, host + " leads although its log store hangs: " + info);
            }
            if (!hearsQuorum(world, host, info.groupId(), sinceNs)) {
                throw world.violated(Invariant.NO_VAIN_WORK, host + " leads alone: " + info);
            }
        }
    }

    /** Whether all other voters have the committed log, are connected and are healthy. */
    private static boolean couldOthersLead(World world, SimHost host, long group, long sinceNs) {
        GroupFacts facts = world.facts().group(group);
        boolean others = false;
        for (SimHost other : world.hosts()) {
            long replica = other.replicaOf(group);
            if (other != host && facts.members().membership().voters().containsKey(replica)) {
                boolean whole = facts.replica(replica).disk().last()
                                >= facts.committed().last()
                        && other.isUp()
                        && other.undisturbedSinceNs() <= sinceNs
                        && other.storeOwesNs() < SLACK_NS
                        && host.heardNs(other) > sinceNs
                        && other.heardNs(host) > sinceNs;
                if (!whole) {
                    return false;
                }
                others = true;
            }
        }
        return others;
    }

    private static boolean hearsQuorum(World world, SimHost host, long group, long sinceNs) {
        GroupFacts facts = world.facts().group(group);
        ReplicaFacts leader = facts.on(host.index());
        if (leader == null) {
            return true; // its host has just persisted its removal
        }
        return facts.members(leader.disk(), leader.disk().last()).stayingAgree(member -> {
            SimHost other = world.hosts().get(facts.hostOf(member));
            return other == host || host.heardNs(other) > sinceNs;
        });
    }
}
