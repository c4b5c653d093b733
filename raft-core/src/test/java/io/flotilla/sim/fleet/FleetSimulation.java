package io.flotilla.sim.fleet;

import io.flotilla.GroupInfo;
import io.flotilla.NodeHost;
import io.flotilla.sim.RunReport;
import io.flotilla.sim.World;
import io.flotilla.sim.fleet.episode.Episodes;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import org.agrona.IoUtil;

/**
 * Runs one seed of the fleet simulation: operations and faults under load, a recovery, then one lasting fault or an
 * outage and a second recovery. Some runs then stall a disk during a membership change, add a member under load,
 * repair a group and inject faults again, or change a host's release. At the end all hosts close, and
 * {@link Episodes} follow.
 */
public final class FleetSimulation {
    private static final int TRACE_LINES = Integer.getInteger("sim.trace", 150);

    private final long seed;
    private final Cluster cluster;
    private final Calls calls;
    private final Clients clients;
    private final PlacementOperations placement;

    /** Draws the settings of a run. The same seed gives the same run at the same commit. */
    public FleetSimulation(long seed) {
        this.seed = seed;
        this.cluster = new Cluster(seed);
        this.calls = new Calls(cluster);
        this.clients = new Clients(cluster, calls);
        this.placement = new PlacementOperations(cluster, calls);
    }

    /**
     * Runs the simulation on the calling thread. Call it once.
     *
     * @throws Violation if an invariant does not hold; {@link #describe} then shows how the run got there
     */
    public RunReport run() {
        try {
            Path exports = Files.createTempDirectory("flotilla-fleet");
            try {
                return run(exports);
            } finally {
                cluster.world.end();
                IoUtil.delete(exports.toFile(), true);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private RunReport run(Path exports) {
        GroupOperations groups = new GroupOperations(cluster, calls, exports);
        cluster.hosts.forEach(host -> host.open(0));
        for (int i = 0; i < cluster.settings.groups(); i++) {
            groups.create();
        }
        if (cluster.settings.placement()) {
            placement.bootstrap();
        }
        Generator generator = new Generator(cluster, clients, groups, placement, new Faults(cluster, calls));
        Theme theme = cluster.settings.theme();
        generator.run(
                theme == Theme.LEASES || theme == Theme.IDLE ? 60_000 : cluster.numbers.pick(10_000, 30_000, 60_000));
        if (cluster.hosts.stream().anyMatch(FleetSimulation::hasDeferredAppends)) {
            cluster.reach("append stored without a step");
        }
        Recovery recovery = new Recovery(cluster, calls, clients);
        boolean recovered = recovery.run();
        if (recovered && cluster.settings.groups() > 2) {
            runLastingFault();
            recovered = recovery.run();
        }
        if (recovered && cluster.numbers.chance(30) && new StalledChange(cluster, calls, clients).run()) {
            recovered = recovery.run();
        }
        if (recovered && cluster.numbers.chance(50) && new JoinUnderLoad(cluster, clients).run()) {
            recovered = recovery.run();
        }
        QuorumRepair repair = new QuorumRepair(cluster, calls, clients);
        GroupModel repaired = null;
        while (recovered && cluster.numbers.chance(25)) {
            if (repaired == null || !cluster.liveGroups().contains(repaired) || cluster.numbers.chance(20)) {
                repaired = cluster.pick(cluster.liveGroups());
            }
            if (!repair.run(repaired)) {
                break;
            }
            generator.run(10_000);
            recovered = recovery.run();
        }
        if (!recovered) {
            cluster.reach("unrecoverable group");
        } else if (cluster.settings.unseenBuild()) {
            cluster.upgrades.changeBuildUnseen();
            recovery.run();
        }
        cluster.hosts.forEach(FleetHost::close);
        runEpisode(Episodes.SHORT.get((int) cluster.numbers.below(Episodes.SHORT.size())), exports);
        Episodes.longOf(seed).forEach(episode -> runEpisode(episode, exports));
        World world = cluster.world;
        return new RunReport(
                seed, world.events(), generator.performed(), world.passedNs(), calls.succeeded(), true, world.hash());
    }

    private static boolean hasDeferredAppends(FleetHost host) {
        return host.isUp() && host.runningNode().info().counters().getOrDefault("deferred_appends", 0L) > 0;
    }

    private void runEpisode(Episodes.Entry episode, Path exports) {
        cluster.log(episode.name());
        cluster.reach(episode.name());
        episode.script().run(seed, exports);
    }

    private void runLastingFault() {
        if (cluster.numbers.chance(cluster.settings.theme() == Theme.IDLE ? 70 : 15)) {
            Outage.run(cluster, clients);
        } else {
            new SingleFault(cluster, clients, placement).run();
        }
    }

    /** Returns how often the run has reached each situation of interest, by name. */
    public SortedMap<String, Long> reached() {
        return Collections.unmodifiableSortedMap(cluster.reached);
    }

    /**
     * Returns how many of the clients' commands were committed, and how many of those in parts. Episodes do not count.
     */
    public CutShare cutShare() {
        return cluster.commands.cutShare();
    }

    /** Returns the settings, the latest operations and faults, and the state of every host. */
    public String describe() {
        List<String> lines = new ArrayList<>(List.of("fleet seed " + seed + ": " + cluster.settings));
        lines.add(cutShare().toString());
        lines.addAll(cluster.trace.subList(Math.max(0, cluster.trace.size() - TRACE_LINES), cluster.trace.size()));
        for (FleetHost host : cluster.hosts) {
            NodeHost node = host.node();
            lines.add(host + (node == null ? " is down" : ": " + node.status().replace("\n", "\n    ")));
            if (node != null) {
                node.info().groups().forEach(info -> lines.add("  " + describe(info)));
            }
        }
        return String.join("\n", lines);
    }

    private static String describe(GroupInfo info) {
        List<String> members = new ArrayList<>();
        info.membership()
                .members()
                .forEach((id, member) -> members.add(
                        id + "@" + member.hostId() + " " + member.role().words()
                                + (member.role() == member.target()
                                        ? ""
                                        : ">" + member.target().words())));
        return "[" + info.groupId() + ":" + info.replicaId() + "] " + info.role() + ", term "
                + info.leader().term() + ", leader "
                + info.leader().replicaId() + ", log " + info.firstIndex() + ".." + info.lastIndex() + ", commit "
                + info.commitIndex()
                + ", applied " + info.appliedIndex() + ", members at " + info.membershipIndex() + " " + members;
    }
}
