package io.flotilla.api;

import static io.flotilla.api.ListMachines.HEADER_BYTES;
import static io.flotilla.api.ListMachines.QUERY;
import static io.flotilla.api.ModelledCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException.SnapshotFailed;
import io.flotilla.NodeHost;
import io.flotilla.SnapshotInfo;
import io.flotilla.StoppedHost;
import io.flotilla.api.ModelledCluster.HostState;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.Limits;
import io.flotilla.sim.Stage;
import io.flotilla.statemachine.StateMachineKind;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Taking, exporting and installing snapshots. */
final class SnapshotOperations {
    static final List<Operation> ALL = List.of(
            new Operation("snapshot", 6, step -> snapshot(step, step.member())),
            new Operation("snapshot all members", 18, SnapshotOperations::snapshotAll),
            new Operation("snapshot on a full disk", 2, SnapshotOperations::snapshotOnFullDisk),
            new Operation("automatic snapshot", 4, SnapshotOperations::automaticSnapshot),
            new Operation("export", 6, SnapshotOperations::export),
            new Operation("export while isolated", 4, SnapshotOperations::exportWhileIsolated),
            new Operation("install snapshot", 1, SnapshotOperations::install));

    /** More log than a leader retains for an unreachable member. */
    private static final int BEYOND_RETENTION_MIB = 42;

    /** Longer than a replica retains its log after it has sent a snapshot. */
    private static final long BEYOND_RETENTION_MS = 31_000;

    private SnapshotOperations() {}

    private static void snapshot(Step step, String host) {
        NodeHost node = step.on(host, "snapshot");
        long applied = node.info(step.group.id).appliedIndex();
        assertThat(step.cluster.await(node.snapshot(step.group.id, TIMEOUT)).index())
                .isGreaterThanOrEqualTo(applied);
    }

    /** Lets the logs be compacted, so that members added later need a snapshot. */
    private static void snapshotAll(Step step) {
        step.cluster.serving(step.group).forEach(host -> snapshot(step, host));
        step.cluster.stage.runFor(step.pick(List.of(0, 3_000)));
    }

    private static void snapshotOnFullDisk(Step step) {
        String host = step.member();
        ListMachines machines = step.cluster.machines(step.group, host);
        step.cluster.serving(step.group).forEach(member -> step.cluster.read(step.group, member));
        machines.failSnapshots = true;
        DataOperations.write(step.cluster, step.group, host, HEADER_BYTES);
        assertThat(step.cluster.read(step.group, host)).isEqualTo(step.group.data);
        CompletableFuture<SnapshotInfo> call =
                step.on(host, "snapshot on a full disk").snapshot(step.group.id, TIMEOUT);
        step.cluster.assertRefused(SnapshotFailed.class, () -> call);
        machines.failSnapshots = false;
        snapshot(step, host);
    }

    /** The configured snapshot interval must hold however the replica was last started. */
    private static void automaticSnapshot(Step step) {
        step.require(step.cluster.setup.autoSnapshots() && step.group.kind != StateMachineKind.ON_DISK);
        String host = step.member();
        assertThat(step.cluster.read(step.group, host)).isEqualTo(step.group.data);
        ListMachines machines = step.cluster.machines(step.group, host);
        int before = machines.saves;
        for (int i = 0; i <= ClusterSetup.SNAPSHOT_AFTER_ENTRIES; i++) {
            DataOperations.write(step.cluster, step.group, host, 1_000);
        }
        step.cluster.awaitUntil(host + " takes a snapshot", () -> machines.saves > before);
    }

    private static void export(Step step) {
        assertThat(exportedData(step, step.member(), true)).isEqualTo(step.group.data);
    }

    private static void exportWhileIsolated(Step step) {
        String host = step.isolatedReplica();
        step.require(step.cluster.host(host).info(step.group.id).appliedIndex() > 0);
        assertThat(exportedData(step, host, false))
                .isEqualTo(ListMachines.ids(step.cluster.host(host).staleRead(step.group.id, QUERY)));
    }

    private static List<Integer> exportedData(Step step, String host, boolean linearizable) {
        return withExport(step, host, linearizable, file -> importedData(step.group, file));
    }

    /** Exports a snapshot to a temporary file, which exists while {@code reader} runs. */
    static <T> T withExport(Step step, String host, boolean linearizable, Function<Path, T> reader) {
        try {
            Path file = Files.createTempFile("flotilla-export", ".snapshot");
            try {
                SnapshotInfo info = linearizable
                        ? step.on(host, "exportSnapshot").exportSnapshot(step.group.id, file)
                        : step.on(host, "exportStaleSnapshot").groups().exportStaleSnapshot(step.group.id, file);
                assertThat(info.linearizable()).as("export is linearizable").isEqualTo(linearizable);
                assertThat(file).hasSize(info.bytes());
                return reader.apply(file);
            } finally {
                Files.deleteIfExists(file);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static List<Integer> importedData(GroupModel group, Path file) {
        Stage stage = new Stage(1, 0, EngineConfig.DEFAULT);
        GroupConfig config = GroupConfig.founding(group.id, 1, Map.of(1L, "h1"));
        try (StoppedHost stopped = stage.stopped("h1")) {
            stopped.importSnapshot(config, file);
        }
        try (NodeHost host = stage.start("h1")) {
            host.startReplica(config, new ListMachines(group.kind).factory());
            return ListMachines.ids(host.staleRead(group.id, QUERY));
        }
    }

    /** Isolates a member until the log it needs is compacted, and keeps writing while it installs a snapshot. */
    private static void install(Step step) {
        ModelledCluster cluster = step.cluster;
        GroupModel group = step.group;
        String behind =
                step.pickHost(host -> cluster.serves(group, host) && HostOperations.isExpendable(cluster, host));
        cluster.setState(behind, HostState.ISOLATED);
        ClusterChecks.settle(cluster);
        cluster.stage.runFor(BEYOND_RETENTION_MS);
        for (int i = 0; i < BEYOND_RETENTION_MIB; i++) {
            DataOperations.write(cluster, group, cluster.leader(group), Limits.MAX_PAYLOAD_BYTES);
        }
        snapshotAll(step);
        long needed = cluster.host(behind).info(group.id).lastIndex() + 1;
        cluster.awaitUntil(
                "the leader compacts its log",
                () -> cluster.host(cluster.leader(group)).info(group.id).firstIndex() > needed);
        ListMachines machines = cluster.machines(group, behind);
        int before = machines.recoveries;
        cluster.setState(behind, HostState.UP);
        String writer = step.pickHost(host -> cluster.serves(group, host) && !host.equals(behind));
        cluster.awaitUntil(behind + " installs a snapshot", () -> {
            DataOperations.write(cluster, group, writer, HEADER_BYTES);
            return machines.recoveries > before;
        });
        assertThat(cluster.read(group, behind)).isEqualTo(group.data);
    }
}
