package io.flotilla.sim.fleet;

import io.flotilla.codec.Handshake;
import io.flotilla.sim.check.Invariant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** Checks {@link io.flotilla.HostCalls#lacksFeature} against the releases that the hosts have run. */
final class Upgrades {
    /** A bit that the simulated older release lacks. */
    private static final long FEATURE = Handshake.SUBSCRIPTIONS;

    private static final long LEARN_MS = 15_000;

    private final Cluster cluster;

    /** By host: whether each of its processes ran the older release, starting with the last one that all hosts knew. */
    private final Map<String, List<Boolean>> older = new TreeMap<>();

    /** The hosts that have known all their peers, and have not been wiped since. */
    private final Set<String> informed = new TreeSet<>();

    Upgrades(Cluster cluster) {
        this.cluster = cluster;
    }

    void onOpen(FleetHost host, boolean isOlder) {
        processes(host).add(isOlder);
    }

    void onWiped(FleetHost host) {
        informed.remove(host.id);
    }

    /** An answer may be out of date, but a host never invents one, and never forgets a peer in a restart. */
    void check(FleetHost host) {
        for (FleetHost peer : cluster.hosts) {
            boolean lacks = lacksFeature(host, peer);
            cluster.require(
                    peer == host || processes(peer).contains(lacks) || (!lacks && !informed.contains(host.id)),
                    Invariant.KNOWN_FEATURES,
                    () -> describe(host, peer));
        }
    }

    /** Blocks until every host knows the current release of every other. All hosts must be up. */
    void awaitAllKnown() {
        cluster.hosts.forEach(host -> cluster.stage.runFor(Math.max(0, host.pausedUntilMs - cluster.nowMs())));
        cluster.hosts.forEach(this::awaitKnown);
        cluster.stage.runFor(1000); // for the records to become durable
        older.values()
                .forEach(processes -> processes.subList(0, processes.size() - 1).clear());
        cluster.hosts.forEach(host -> informed.add(host.id));
    }

    /**
     * A host changes its release and stops while another is down. That one must learn of it from its peers, and
     * remember it. Blocks.
     */
    void changeReleaseUnseen() {
        List<FleetHost> pair = cluster.sample(cluster.hosts, 2);
        FleetHost absent = pair.get(0);
        FleetHost changed = pair.get(1);
        pair.forEach(FleetHost::crash);
        changed.open(0, !isOlder(changed));
        awaitKnown(changed);
        changed.crash();
        absent.open(0);
        cluster.hosts.forEach(peer -> cluster.link(peer, absent).lose(30, cluster.deadlineNs(3000)));
        awaitKnown(changed);
        cluster.reach("release learned from a peer");
        cluster.stage.runFor(1000); // for the report to become durable
        absent.crash();
        absent.open(0);
        cluster.require(
                lacksFeature(absent, changed) == isOlder(changed),
                Invariant.KNOWN_FEATURES,
                () -> "after a restart, " + describe(absent, changed));
    }

    private void awaitKnown(FleetHost peer) {
        for (FleetHost host : cluster.hosts) {
            if (host != peer && host.isUp()) {
                cluster.require(
                        cluster.stage.runUntil(() -> lacksFeature(host, peer) == isOlder(peer), LEARN_MS),
                        Invariant.KNOWN_FEATURES,
                        () -> describe(host, peer));
            }
        }
    }

    private static boolean lacksFeature(FleetHost host, FleetHost peer) {
        return host.runningNode().calls().lacksFeature(peer.id, FEATURE);
    }

    private boolean isOlder(FleetHost host) {
        return processes(host).get(processes(host).size() - 1);
    }

    private List<Boolean> processes(FleetHost host) {
        return older.computeIfAbsent(host.id, id -> new ArrayList<>());
    }

    private String describe(FleetHost host, FleetHost peer) {
        return "lacksFeature(" + peer + ") is " + lacksFeature(host, peer) + " on " + host
                + ", but the right answers were, in order, " + processes(peer);
    }
}
