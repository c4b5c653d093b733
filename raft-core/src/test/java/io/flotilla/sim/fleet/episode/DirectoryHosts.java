package io.flotilla.sim.fleet.episode;

import io.flotilla.NodeHost;
import io.flotilla.StateHash;
import io.flotilla.sim.Stage;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.StoppedException;
import io.flotilla.statemachine.StorageFullException;
import io.flotilla.statemachine.testkit.FileCounter;
import io.flotilla.statemachine.testkit.fs.CrashFileSystem;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * The hosts of an episode, each with a file system that loses unsynced data, and one group of directory state machines.
 */
final class DirectoryHosts {
    static final long GROUP = 1;
    /** The pause after a failed snapshot grows to five minutes. */
    private static final long RECOVERY_MS = 400_000;

    private final Episode episode;
    private final Stage stage;
    private final Map<String, CrashFileSystem> disks = new TreeMap<>();

    /** How long a checkpoint takes to finish. */
    int copySeconds;

    /** Opens all hosts, and creates the group on the first three. */
    DirectoryHosts(Episode episode, int segmentBytes) {
        this.episode = episode;
        this.stage = episode.stage;
        Episode.HOSTS.forEach(hostId -> disks.put(hostId, new CrashFileSystem(episode.numbers.nextLong())));
        episode.machines = hostId ->
                StateMachineFactory.inDirectory(root(hostId), (group, replica) -> new Counter(hostId, segmentBytes));
        Episode.HOSTS.forEach(episode::open);
        episode.create(GROUP, GROUP + 1, "h1", "h2", "h3");
        episode.await(host("h1").transferLeadership(GROUP, "h1", Episode.TIMEOUT));
    }

    NodeHost host(String hostId) {
        return stage.host(hostId);
    }

    CrashFileSystem disk(String hostId) {
        return Objects.requireNonNull(disks.get(hostId));
    }

    Path root(String hostId) {
        return disk(hostId).getPath("/state");
    }

    /** Returns the count after the write. */
    long write() {
        return write(8);
    }

    private long write(int bytes) {
        return episode.await(host("h5").sessions().propose(GROUP, new byte[bytes], Episode.TIMEOUT))
                .value();
    }

    /** The count in a host's own replica, once that has caught up. */
    long count(String hostId) {
        episode.await(host(hostId).read(GROUP, "count", Episode.TIMEOUT));
        return (Long) Objects.requireNonNull(host(hostId).staleRead(GROUP, "count"));
    }

    /** Compacts the logs of all running members, so that any other member needs a snapshot. */
    void compact() {
        long written = host("h1").info(GROUP).lastIndex();
        for (String hostId : members()) {
            if (stage.hosts().containsKey(hostId)) {
                within(
                        () -> {
                            write(256 << 10);
                            return host(hostId).info(GROUP).firstIndex() > written + 1;
                        },
                        hostId + " does not compact its log");
            }
        }
    }

    List<String> members() {
        return List.copyOf(host("h1").info(GROUP).membership().voters().values());
    }

    /** See {@link CrashFileSystem#crash}. */
    void crash(String hostId, int survivalPercent) {
        stage.crash(hostId);
        disk(hostId).crash(survivalPercent);
    }

    /** Waits until every member has only its live state, other hosts have nothing, and no file is open. */
    void requireNoLeftovers() {
        within(() -> Episode.HOSTS.stream().allMatch(this::hasOnlyLiveState), "files are left over");
    }

    private boolean hasOnlyLiveState(String hostId) {
        List<Path> replicas = list(root(hostId));
        return disk(hostId).openFiles() == 0
                && stage.snapshots(hostId).names().isEmpty()
                && (members().contains(hostId)
                        ? replicas.size() == 1 && list(replicas.get(0)).size() == 3
                        : replicas.isEmpty());
    }

    /** The checkpoints and generations of a host's replicas, and their pointers. */
    List<Path> entries(String hostId) {
        return list(root(hostId)).stream()
                .flatMap(replica -> list(replica).stream())
                .toList();
    }

    List<Path> checkpoints(String hostId) {
        return entries(hostId).stream()
                .filter(entry -> String.valueOf(entry.getFileName()).startsWith("checkpoint"))
                .toList();
    }

    static List<Path> list(Path directory) {
        if (!Files.isDirectory(directory)) {
            return List.of();
        }
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.sorted().toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    void within(BooleanSupplier condition, String violation) {
        long deadlineMs = stage.nowMs() + RECOVERY_MS;
        while (!condition.getAsBoolean()) {
            episode.require(stage.nowMs() < deadlineMs, () -> violation + describe());
            stage.runFor(250);
        }
    }

    private String describe() {
        StringBuilder text = new StringBuilder();
        stage.hosts()
                .forEach((hostId, host) -> text.append("\n" + hostId + " " + entries(hostId) + ", "
                        + disk(hostId).openFiles() + " open: " + host.status()));
        return text.toString();
    }

    private final class Counter extends FileCounter {
        private final String hostId;

        Counter(String hostId, int segmentBytes) {
            super(segmentBytes);
            this.hostId = hostId;
        }

        @Override
        public void finishCheckpoint(Path target, StopSignal stop) throws StoppedException {
            for (int second = 0; second < copySeconds; second++) {
                stop.throwIfStopped();
                stage.block(hostId, 1_000);
            }
        }

        @Override
        public Object lookup(Object query) {
            Long count = (Long) super.lookup(query);
            StateHash hash =
                    stop -> ByteBuffer.allocate(Long.BYTES).putLong(count).array();
            return StateHash.QUERY.equals(query) ? hash : count;
        }

        @Override
        public void sync() throws Exception {
            try {
                super.sync();
            } catch (IOException e) {
                throw String.valueOf(e.getMessage()).contains("No space") ? new StorageFullException("full", e) : e;
            }
        }
    }
}
