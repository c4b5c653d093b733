package io.flotilla.sim.fleet;

import io.flotilla.GroupInfo;
import io.flotilla.NodeHost;
import io.flotilla.sim.RunReport;
import io.flotilla.sim.World;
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
 * repair a group and inject faults again, or change a host's release. At the end all hosts close, and an
 * {@link Episode} follows.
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
        } else if (cluster.settings.olderPercent() > 0) {
            cluster.upgrades.changeReleaseUnseen();
            recovery.run();
        }
        cluster.hosts.forEach(FleetHost::close);
        runEpisode(exports);
        runLongEpisode();
        World world = cluster.world;
        return new RunReport(
                seed, world.events(), generator.performed(), world.passedNs(), calls.succeeded(), true, world.hash());
    }

    private void runEpisode(Path exports) {
        Neighbours.Kind[] neighbours = Neighbours.Kind.values();
        Histories.Kind[] histories = Histories.Kind.values();
        int number = (int) cluster.numbers.below(neighbours.length + histories.length);
        String name =
                "episode " + (number < neighbours.length ? neighbours[number] : histories[number - neighbours.length]);
        cluster.log(name);
        cluster.reach(name);
        if (number < neighbours.length) {
            Neighbours.run(seed, neighbours[number]);
        } else {
            Histories.run(seed, histories[number - neighbours.length], exports);
        }
    }

    /**
     * Two of four consecutive seeds are fleet seeds. A quarter of those take the kinds in turn, so that few seeds reach
     * them all.
     */
    private void runLongEpisode() {
        long turn = 2 * Math.floorDiv(seed, 4) + (seed & 1);
        if (Math.floorMod(turn, 4) == 0) {
            List<SnapshotFaults.Kind> kinds = List.of(SnapshotFaults.Kind.values());
            SnapshotFaults.Kind kind = kinds.get(Math.floorMod(turn / 4, kinds.size()));
            cluster.log("episode " + kind);
            cluster.reach("episode " + kind);
            SnapshotFaults.run(seed, kind);
        } else if (Math.floorMod(turn, 8) == 1) {
            cluster.log("episode with directories");
            cluster.reach("episode with directories");
            DirectoryFaults.run(seed);
        } else if (Math.floorMod(turn, 8) == 5) {
            List<IncompleteBatches.Kind> kinds = List.of(IncompleteBatches.Kind.values());
            IncompleteBatches.Kind kind = kinds.get(Math.floorMod(turn / 8, kinds.size()));
            cluster.log("episode " + kind);
            cluster.reach("episode " + kind);
            IncompleteBatches.run(seed, kind);
        } else if (Math.floorMod(turn, 8) == 3) {
            cluster.log("episode with large messages");
            cluster.reach("episode with large messages");
            LargeMessages.run(seed);
        } else if (Math.floorMod(turn, 8) == 7) {
            List<LinkEpisode.Kind> kinds = List.of(LinkEpisode.Kind.values());
            LinkEpisode.Kind kind = kinds.get(Math.floorMod(turn / 8, kinds.size()));
            cluster.log("episode " + kind);
            cluster.reach("episode " + kind);
            LinkEpisode.run(seed, kind);
            cluster.log("episode with a witness and a drain");
            WitnessDrain.run(seed);
        } else if (Math.floorMod(turn, 8) == 6) {
            cluster.log("episode with forgotten peers");
            cluster.reach("episode with forgotten peers");
            ForgottenPeers.run(seed);
        }
    }

    private void runLastingFault() {
        if (cluster.numbers.chance(cluster.settings.theme() == Theme.IDLE ? 70 : 15)) {
            Outage.run(cluster);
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
