package io.flotilla.sim.fleet;

import io.flotilla.fleet.KnownVersions;
import io.flotilla.sim.check.Invariant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** Checks each host's record of its peers' application versions against the builds that they have run. */
final class Upgrades {

    private static final long LEARN_MS = 15_000;

    private final Cluster cluster;

    /** By host: the build of each of its processes, starting with the last one that all hosts knew. */
    private final Map<String, List<Integer>> builds = new TreeMap<>();

    /** The hosts that have known all their peers, and have not been wiped since. */
    private final Set<String> informed = new TreeSet<>();

    Upgrades(Cluster cluster) {
        this.cluster = cluster;
    }

    void onOpen(FleetHost host) {
        processes(host).add(host.application.build);
    }

    void onWiped(FleetHost host) {
        informed.remove(host.id);
    }

    /** An answer may be out of date, but a host never invents one, and never forgets a peer in a restart. */
    void check(FleetHost host) {
        for (FleetHost peer : cluster.hosts) {
            int known = knownBuild(host, peer);
            cluster.require(
                    peer == host
                            || processes(peer).contains(known)
                            || (known == KnownVersions.UNKNOWN && !informed.contains(host.id)),
                    Invariant.KNOWN_FEATURES,
                    () -> describe(host, peer));
        }
    }

    /** Blocks until every host knows the current build of every other. All hosts must be up. */
    void awaitAllKnown() {
        cluster.hosts.forEach(host -> cluster.stage.runFor(Math.max(0, host.pausedUntilMs - cluster.nowMs())));
        cluster.hosts.forEach(this::awaitKnown);
        cluster.stage.runFor(1000); // for the records to become durable
        builds.values()
                .forEach(processes -> processes.subList(0, processes.size() - 1).clear());
        cluster.hosts.forEach(host -> informed.add(host.id));
    }

    /**
     * A host changes its build and stops while another is down. That one must learn of it from its peers, and remember
     * it. Blocks.
     */
    void changeBuildUnseen() {
        List<FleetHost> pair = cluster.sample(cluster.hosts, 2);
        FleetHost absent = pair.get(0);
        FleetHost changed = pair.get(1);
        pair.forEach(FleetHost::crash);
        changed.application.nextBuild = (changed.application.build + 1) % (Versions.NEWEST + 1);
        changed.open(0);
        awaitKnown(changed);
        changed.crash();
        absent.open(0);
        cluster.hosts.forEach(peer -> cluster.link(peer, absent).lose(30, cluster.deadlineNs(3000)));
        awaitKnown(changed);
        cluster.reach("build learned from a peer");
        cluster.stage.runFor(1000); // for the report to become durable
        absent.crash();
        absent.open(0);
        cluster.require(
                knownBuild(absent, changed) == changed.application.build,
                Invariant.KNOWN_FEATURES,
                () -> "after a restart, " + describe(absent, changed));
    }

    private void awaitKnown(FleetHost peer) {
        for (FleetHost host : cluster.hosts) {
            if (host != peer && host.isUp()) {
                cluster.require(
                        cluster.stage.runUntil(() -> knownBuild(host, peer) == peer.application.build, LEARN_MS),
                        Invariant.KNOWN_FEATURES,
                        () -> describe(host, peer));
            }
        }
    }

    private static int knownBuild(FleetHost host, FleetHost peer) {
        return KnownVersions.of(host.runningNode(), peer.id);
    }

    private List<Integer> processes(FleetHost host) {
        return builds.computeIfAbsent(host.id, id -> new ArrayList<>());
    }

    private String describe(FleetHost host, FleetHost peer) {
        return "the version of " + peer + " is " + knownBuild(host, peer) + " on " + host
                + ", but the right answers were, in order, " + processes(peer);
    }
}
