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
 * {@link Invariant#NO_VAIN_WORK}: who cannot lead does not go on saying that it does. Not one that no quorum can have been heard by for a few election timeouts (thesis §6.2), nor one whose
 * log store has failed, or has owed an answer for much longer than the engine's patience while others could lead. Hosts whose threads were paused or slow lately are not judged: their time stood still.
 */
final class Leaders {
    private static final long TIMEOUTS = 5;
    private static final long SLACK_NS = 2_000_000_000L;
    /** The engine gives a store five seconds, and looks every second. */
    private static final long STORE_PATIENCE_NS = 10_000_000_000L;

    /** So long after its log store failed a host knows it. */
    private static final long FAILURE_NS = 500_000_000L;

    private Leaders() {}

    /**
     * For how long who leads may not have noticed it.
     *
     * @param silenceNs nobody is heard
     * @param hangNs the log store owes an answer
     * @param failureNs the log store has failed
     */
    record Patience(long silenceNs, long hangNs, long failureNs) {
        static Patience of(Shape shape) {
            long silenceNs = SLACK_NS + TIMEOUTS * shape.get(Setting.ELECTION_MS) * 1_000_000;
            return new Patience(silenceNs, STORE_PATIENCE_NS + silenceNs, FAILURE_NS);
        }
    }

    static void check(World world, SimHost host, NodeHost node) {
        check(world, host, node, Patience.of(world.shape()));
    }

    /** As {@link #check(World, SimHost, NodeHost)}, with another patience. */
    static void check(World world, SimHost host, NodeHost node, Patience patience) {
        long sinceNs = world.nowNs() - patience.silenceNs();
        boolean hangs = host.storeOwesNs() > patience.hangNs();
        boolean failed = host.disk().failedNs() > patience.failureNs();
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

    /** True if each of the others has all that is committed, is in touch, and lacks nothing itself. */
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
            return true; // removed, as its host has just written down
        }
        return facts.members(leader.disk(), leader.disk().last()).stayingAgree(member -> {
            SimHost other = world.hosts().get(facts.hostOf(member));
            return other == host || host.heardNs(other) > sinceNs;
        });
    }
}
