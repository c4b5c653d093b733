package io.flotilla.sim;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.config.GroupConfig;
import io.flotilla.model.MemberSpec;
import io.flotilla.model.Membership;
import io.flotilla.sim.check.Invariant;
import io.flotilla.sim.check.ReplicaFacts;
import io.flotilla.sim.work.WatchedMachine;
import io.flotilla.statemachine.StateMachineFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Tracks and starts a host's replicas: as initial members or, if memberships change, as joining replicas. */
final class HostReplicas {
    /** The delay before retrying a start that came too early. */
    private static final long RETRY_NS = 100_000_000;

    private final World world;
    private final SimHost host;

    /** By group: when its last successful start began. */
    private final Map<Long, Long> startedNs = new TreeMap<>();

    HostReplicas(World world, SimHost host) {
        this.world = world;
        this.host = host;
    }

    private void expect(boolean holds, Invariant invariant, String what) {
        world.expect(holds, invariant, host + " " + what);
    }

    /** This host's replica of a group; 0 for none. */
    long of(long group) {
        ReplicaFacts replica = world.facts().group(group).on(host.index());
        return replica == null ? 0 : replica.id();
    }

    /** Groups that have a replica here. */
    List<Long> groups() {
        List<Long> groups = new ArrayList<>();
        for (long group = 1; group <= world.shape().get(Setting.GROUPS); group++) {
            if (of(group) != 0) {
                groups.add(group);
            }
        }
        return groups;
    }

    /**
     * The configuration for starting the group's replica here; null if it is never started. A removed initial member
     * can only join.
     */
    private @Nullable GroupConfig config(long group) {
        long replica = of(group);
        Map<Long, String> founders = world.shape().founders(group);
        if (host.toString().equals(founders.get(replica))) {
            return world.shape().group(group, replica, founders);
        }
        return world.shape().changesMembers() ? world.shape().group(group, GroupConfig.JOINING, null) : null;
    }

    /**
     * Starts this host's replica of a group, if it has or may get one that is not running. Returns true if it was
     * started.
     */
    boolean start(long group) {
        NodeHost running = host.node();
        GroupConfig config = config(group);
        if (running == null || config == null || runs(group)) {
            return false;
        }
        if (host.isWitness(group) && of(group) != 0) {
            world.facts().onStart(group, of(group)); // a witness has no state machine that reports its start
        }
        try {
            long beganNs = world.nowNs();
            running.startReplica(config, machine(group));
            startedNs.put(group, beganNs);
            if (config.replicaId() == GroupConfig.JOINING && !runs(group)) {
                return false; // it waits for an invitation
            }
            expect(
                    !host.machines().isAhead(group),
                    Invariant.LOUD_DAMAGE,
                    "starts a machine that knows more than its log");
            expect(
                    !host.disk().hidesLog(group),
                    Invariant.LOUD_DAMAGE,
                    "starts group " + group + " anew beside its record");
            return true;
        } catch (FlotillaException.InvalidRequest e) {
            world.after(RETRY_NS, () -> start(group)); // the previous stop has not finished
        } catch (FlotillaException.Unavailable e) {
            if (host.node() != running) {
                return false; // the process has crashed during the call, and its caller with it
            }

            mustBeClosed(group, "was refused");
            expect(
                    host.isExcused()
                            || host.machines().mayBeRefused(group)
                            || host.disk().hidesLog(group),
                    Invariant.STAYS_UP,
                    "does not start group " + group + ": " + e.getMessage());
        }
        return false;
    }

    /** Checks that the replica's state machine is closed, if it was ever created. {@code done} names the cause. */
    void mustBeClosed(long group, String done) {
        boolean open =
                world.facts().hasOpenMachine(host, group) && !host.machines().isBusy(group);
        expect(!open, Invariant.BOUNDED, "leaves the machine of group " + group + " open: it " + done);
    }

    /**
     * Tries to restart a stopped replica with other initial members, and with another replica id. Both must be
     * refused.
     */
    void startWrongly(long group) {
        NodeHost running = host.node();
        GroupConfig config = config(group);
        if (running == null || config == null || config.founders() == null || runs(group)) {
            return;
        }
        long replica = config.replicaId();
        Map<Long, String> others = world.shape().founders(group);
        others.put(Setting.VOTERS.max() + 1, "another");
        mustRefuse(running, world.shape().group(group, replica, others));
        long another = 1 + replica % world.shape().get(Setting.VOTERS);
        if (another != replica) {
            mustRefuse(
                    running, world.shape().group(group, another, world.shape().founders(group)));
        }
    }

    /** Checks that a configuration that contradicts the stored record is refused. */
    void mustRefuse(NodeHost running, GroupConfig wrong) {
        try {
            running.startReplica(wrong, machine(wrong.groupId()));
        } catch (FlotillaException.InvalidRequest | FlotillaException.Unavailable e) {
            return;
        }
        throw world.violated(Invariant.ISOLATION, host + " starts what contradicts its record: " + wrong);
    }

    /** True if the host's process runs a replica of the group. */
    boolean runs(long group) {
        NodeHost running = host.node();
        if (running == null) {
            return false;
        }
        try {
            return running.leader(group).groupId() == group;
        } catch (FlotillaException.UnknownGroup e) {
            return false;
        }
    }

    boolean hasStartedAfter(long group, long timeNs) {
        return startedNs.getOrDefault(group, Long.MIN_VALUE) > timeNs;
    }

    StateMachineFactory machine(long group) {
        return WatchedMachine.watch(
                host,
                world.facts(),
                world.machines(),
                group,
                call -> host.machines().before(call, group));
    }

    /** Asks {@code node} to add this host to a group, as a witness or a voter. */
    CompletableFuture<Membership> addThrough(NodeHost node, long group, Duration timeout) {
        return host.isWitness(group)
                ? node.groups().setMember(group, host.toString(), MemberSpec.witness(""), timeout)
                : node.addMember(group, host.toString(), "", timeout);
    }
}
