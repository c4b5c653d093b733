package io.flotilla.host.monitor;

import io.flotilla.StateInfo;
import io.flotilla.engine.Engine;
import io.flotilla.host.replicas.LocalReplicas;
import io.flotilla.host.replicas.StateDirectories;
import io.flotilla.snapshot.DiskUsage;
import io.flotilla.spi.AgentRunner;
import io.flotilla.spi.EngineAgent;
import java.nio.file.FileStore;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Watches the disks of the state machines for low space and unowned directories. It has its own thread, so that a disk
 * that hangs blocks no health check. The thread starts once the host knows such a disk. Thread safe.
 */
public final class StateDiskWatch implements EngineAgent {
    private static final long PERIOD_NS = 1_000_000_000L;
    private static final int PERIODS_PER_SCAN = 5;

    private record Disk(Path root, DiskUsage usage) {}

    private final Engine engine;
    private final StateDirectories directories;
    private final LocalReplicas replicas;
    private final UnownedDirectories unowned;
    private volatile List<Disk> disks = List.of();
    private long dueNs;
    private long periods;

    /** Guarded by {@code this}, as is {@link #closed}. */
    private AgentRunner.@Nullable Running running;

    private boolean closed;

    public StateDiskWatch(Engine engine, StateDirectories directories, LocalReplicas replicas) {
        this.engine = engine;
        this.directories = directories;
        this.replicas = replicas;
        this.unowned = new UnownedDirectories(directories);
        this.dueNs = engine.clock().nanoTime();
    }

    /** Idempotent. */
    public synchronized void start() {
        if (running == null && !closed) {
            running = engine.startAgent(this);
        }
    }

    @Override
    public String roleName() {
        return "state-disk";
    }

    @Override
    public long nextDeadlineNs() {
        return dueNs;
    }

    @Override
    public int doWork() {
        long nowNs = engine.clock().nanoTime();
        if (nowNs - dueNs >= 0) {
            measure();
            if (periods++ % PERIODS_PER_SCAN == 0) {
                unowned.scan(nowNs);
            }
            dueNs = engine.clock().nanoTime() + PERIOD_NS;
        }
        return 0;
    }

    private void measure() {
        Map<FileStore, Disk> measured = new LinkedHashMap<>();
        for (Path root : directories.roots()) {
            DiskUsage usage = DiskUsage.of(root);
            if (usage != null) {
                measured.putIfAbsent(usage.disk(), new Disk(root, usage));
            }
        }
        disks = List.copyOf(measured.values());
        engine.snapshots().space().setStateDiskLow(disks.stream().anyMatch(disk -> disk.usage.isLow()));
    }

    /** The lines for the host's health. */
    public List<String> problems() {
        List<String> lines = new ArrayList<>();
        for (Disk disk : disks) {
            if (disk.usage.isLow()) {
                lines.add("the disk of " + disk.root + " is low on space: " + disk.usage.freeBytes()
                        + " bytes are free, and its reserve is " + disk.usage.reserveBytes()
                        + "; free space or move groups away before writes fail");
            }
        }
        unowned.describe(lines);
        return lines;
    }

    public StateInfo info() {
        Optional<DiskUsage> fullest = disks.stream()
                .map(Disk::usage)
                .min(Comparator.comparingLong(usage -> usage.freeBytes() - usage.reserveBytes()));
        long damaged = replicas.all().stream()
                .filter(handle -> handle.isDamaged() && !handle.isRemoved())
                .count();
        return new StateInfo(
                fullest.map(DiskUsage::freeBytes).orElse(-1L),
                fullest.map(DiskUsage::reserveBytes).orElse(-1L),
                unowned.bytes(),
                (int) damaged);
    }

    public void close(long timeoutMs) {
        AgentRunner.Running agent;
        synchronized (this) {
            closed = true;
            agent = running;
        }
        if (agent != null) {
            agent.stop(timeoutMs);
        }
    }
}
