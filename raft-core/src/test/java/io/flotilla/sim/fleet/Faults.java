package io.flotilla.sim.fleet;

import io.flotilla.NodeHost;
import io.flotilla.sim.check.Invariant;
import java.time.Duration;
import java.util.List;

/** Faults of hosts and links. Each ends by itself. */
final class Faults {
    private final Cluster cluster;
    private final Calls calls;

    Faults(Cluster cluster, Calls calls) {
        this.cluster = cluster;
        this.calls = calls;
    }

    /** A duration from a fraction of an election timeout to long enough for hibernation and replacement. */
    long drawMs() {
        return cluster.numbers.chance(cluster.settings.theme() == Theme.IDLE ? 20 : 60)
                ? cluster.settings.electionMs() * (2 + cluster.numbers.below(30)) / 10
                : 3000 + cluster.numbers.below(cluster.settings.theme() == Theme.IDLE ? 60_000 : 15_000);
    }

    void crash(FleetHost host) {
        host.crash();
        reopenLater(host);
    }

    void close(FleetHost host) {
        if (host.isUp()) {
            NodeHost node = host.runningNode();
            host.close();
            cluster.require(
                    node.drain(Duration.ofSeconds(1)).isDone(),
                    Invariant.CALLS_END,
                    () -> "drain does not end on closed host " + host);
            reopenLater(host);
        }
    }

    /** Wipes a host, unless a group would lose its quorum or is still being created on it. */
    void wipe(FleetHost host) {
        boolean dispensable = cluster.groups.values().stream()
                .filter(group -> !group.destroyed)
                .allMatch(group -> group.creation.isComplete()
                        ? group.copies.canLose(host.id)
                        : !group.creation.mayInclude(host) && !group.copies.wasEverOn(host.id));
        if (dispensable && host.isUp() && cluster.hosts.stream().anyMatch(other -> other != host && !other.wasWiped)) {
            host.crash();
            host.wipe();
            cluster.reach("host wiped");
            reopenLater(host);
        }
    }

    private void reopenLater(FleetHost host) {
        long process = host.process;
        cluster.after(drawMs(), () -> {
            long startDelayMs = cluster.numbers.chance(50) ? 0 : drawMs() / 3;
            // If the host has run and stopped again, it is down for another fault.
            if (host.process == process) {
                host.open(startDelayMs);
            }
        });
    }

    void drain(FleetHost host) {
        long process = host.process;
        calls.operate(host, "drain", cluster.numbers.pick(100, 3000), NodeHost::drain);
        cluster.after(drawMs(), () -> {
            if (host.isUp() && host.process == process) {
                host.runningNode().undrain();
            }
        });
    }

    /** Returns the time at which a fault of the application ends. */
    long breakApplication(FleetHost host, Action fault) {
        long ms = drawMs();
        cluster.log(fault + " on " + host + " for " + ms + " ms");
        return cluster.nowMs() + ms;
    }

    /** Upgrades the application on a host, or rolls it back. */
    void changeBuild(FleetHost host) {
        host.application.nextBuild = (int) cluster.numbers.below(Versions.NEWEST + 1);
        cluster.log(host + " gets build " + host.application.nextBuild);
        if (cluster.numbers.chance(50)) {
            crash(host);
        } else {
            close(host);
        }
    }

    /** Every update of a group throws for a while: on one host, or as after a bad command on all of them. */
    void breakUpdates(GroupModel group, FleetHost host) {
        long untilMs = breakApplication(host, Action.THROW_ALWAYS);
        for (FleetHost each : cluster.numbers.chance(30) ? cluster.hosts : List.of(host)) {
            each.application.throwsUntilMs.put(group.id, untilMs);
        }
    }

    void cut(FleetHost one, FleetHost other, long ms) {
        if (one != other) {
            cluster.log("cut " + one + "-" + other + " for " + ms + " ms");
            cluster.link(one, other).cut(cluster.deadlineNs(ms));
            cluster.link(other, one).cut(cluster.deadlineNs(ms));
        }
    }

    /** Frames from one host to another vanish, for a while all or some of them, and the connection stays open. */
    void loseFrames(FleetHost from, FleetHost to, long ms) {
        if (from != to) {
            long percent = cluster.numbers.pick(5, 30, 100);
            cluster.log("lose " + percent + " % of the frames from " + from + " to " + to + " for " + ms + " ms");
            cluster.reach("frames lost");
            if (percent == 100) {
                cluster.link(from, to).blackHole(cluster.deadlineNs(ms));
            } else {
                cluster.link(from, to).lose(percent, cluster.deadlineNs(ms));
            }
        }
    }

    void cutOneWay(FleetHost from, FleetHost to, long ms) {
        if (from != to) {
            cluster.log("cut " + from + ">" + to + " for " + ms + " ms");
            cluster.link(from, to).cut(cluster.deadlineNs(ms));
        }
    }

    /** Connections of a live host are reset and refused: with one peer or several, in one direction or both. */
    void refuse(FleetHost host, long ms) {
        for (FleetHost other : cluster.sample(cluster.hosts, 1 + cluster.numbers.below(cluster.hosts.size()))) {
            if (other != host) {
                boolean both = cluster.numbers.chance(70);
                cluster.log("refuse " + other + (both ? "-" : ">") + host + " for " + ms + " ms");
                cluster.reach("connections refused");
                cluster.stage.refuse(other.id, host.id, ms);
                if (both) {
                    cluster.stage.refuse(host.id, other.id, ms);
                }
            }
        }
    }

    void isolate(FleetHost host, long ms) {
        cluster.hosts.forEach(other -> cut(host, other, ms));
    }

    /** Holds back the data frames that a host sends, those that it receives, or both. */
    void holdData(FleetHost host, long ms) {
        long direction = cluster.numbers.below(3);
        cluster.log("hold data " + List.of("from", "to", "from and to").get((int) direction) + " " + host + " for " + ms
                + " ms");
        for (FleetHost other : cluster.hosts) {
            if (direction != 1) {
                cluster.link(host, other).holdData(cluster.deadlineNs(ms));
            }
            if (direction != 0) {
                cluster.link(other, host).holdData(cluster.deadlineNs(ms));
            }
        }
    }

    /** A fault that hits a group in the middle of an operation. */
    void interrupt(GroupModel group) {
        FleetHost leader = cluster.leaderOrAny(group);
        switch ((int) cluster.numbers.below(7)) {
            case 0 -> crash(leader);
            case 1 -> isolate(leader, drawMs());
            case 2, 4 -> holdData(otherMember(group, leader), drawMs());
            case 3 -> close(cluster.pick(cluster.hosts));
            case 5 -> refuse(leader, drawMs());
            default -> cut(leader, otherMember(group, leader), drawMs());
        }
    }

    /** A follower that has just stored an entry acknowledges it, and then misses the next steps of its leader. */
    void detachAfterAcknowledgement(GroupModel group, FleetHost follower) {
        FleetHost leader = cluster.leaderOrAny(group);
        long ms = cluster.settings.longestElectionMs() * (5 + cluster.numbers.below(40)) / 10;
        cluster.log("detach " + follower + " from " + leader + " for " + ms + " ms");
        cluster.link(leader, follower).holdData(cluster.deadlineNs(ms));
        if (cluster.numbers.chance(70)) {
            cluster.link(leader, follower).blackHole(cluster.deadlineNs(ms / cluster.numbers.pick(1, 5, 20)));
        }
    }

    private FleetHost otherMember(GroupModel group, FleetHost except) {
        List<FleetHost> others = cluster.hosts.stream()
                .filter(host -> host != except && group.copies.on(host.id) != null)
                .toList();
        return cluster.pick(others.isEmpty() ? cluster.hosts : others);
    }
}
