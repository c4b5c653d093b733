package io.flotilla.host.monitor;

import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.StateInfo;
import io.flotilla.codec.HostMessage.StateDisk;
import io.flotilla.engine.Engine;
import io.flotilla.engine.worker.Control;
import io.flotilla.host.replicas.LocalReplicas;
import io.flotilla.host.replicas.StateDirectories;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.snapshot.DiskUsage;
import io.flotilla.spi.AgentRunner;
import io.flotilla.spi.EngineAgent;
import io.flotilla.statemachine.directory.SharedStore;
import io.flotilla.statemachine.managed.ManagedStorage;
import java.nio.file.FileStore;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Watches the disks of the state machines for low space, damaged stores and unowned directories, and reports a disk
 * that is near its reserve to the leaders. It has its own thread, so that a disk that hangs blocks no health check. The
 * thread starts once the host knows such a disk. Thread safe.
 */
public final class StateDiskWatch implements EngineAgent {
    private static final Logger LOG = LoggerFactory.getLogger(StateDiskWatch.class);
    private static final long PERIOD_NS = 1_000_000_000L;
    private static final long NEAR_PERIOD_NS = 100_000_000L;
    private static final long SCAN_PERIOD_NS = 5 * PERIOD_NS;
    /** A disk is near its reserve if writes could take the rest within a few periods. */
    private static final long NEAR_BYTES = 4L << 30;

    private record Disk(Path root, DiskUsage usage) {}

    private final Engine engine;
    private final StateDirectories directories;
    private final LocalReplicas replicas;
    private final UnownedDirectories unowned;
    private volatile List<Disk> disks = List.of();
    private final Set<Path> damagedStores = new TreeSet<>();
    private final Set<Path> refusingStores = new TreeSet<>();
    private long dueNs;
    private long scanDueNs;
    /** The last report, while it is one of a disk near its reserve. */
    private @Nullable StateDisk reported;

    private long reportedNs;
    private volatile long reserveOpenUntilNs;

    /** Guarded by {@code this}, as is {@link #closed}. */
    private AgentRunner.@Nullable Running running;

    private boolean closed;

    public StateDiskWatch(Engine engine, StateDirectories directories, LocalReplicas replicas) {
        this.engine = engine;
        this.directories = directories;
        this.replicas = replicas;
        this.unowned = new UnownedDirectories(directories);
        this.dueNs = engine.network().clock().nanoTime();
        this.scanDueNs = dueNs;
        this.reserveOpenUntilNs = dueNs;
    }

    /** Idempotent. */
    public synchronized void start() {
        if (running == null && !closed) {
            running = engine.threads().startAgent(this);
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
        long nowNs = engine.network().clock().nanoTime();
        if (nowNs - dueNs >= 0) {
            measure();
            report(nowNs);
            announceStores();
            if (nowNs - scanDueNs >= 0) {
                unowned.scan(nowNs);
                directories.retryDeletions();
                scanDueNs = nowNs + SCAN_PERIOD_NS;
            }
            dueNs = engine.network().clock().nanoTime() + (reported == null ? PERIOD_NS : NEAR_PERIOD_NS);
        }
        return 0;
    }

    /** Logs a store's damage once. While a store refuses replicas, its own ones hand over their leaderships. */
    private void announceStores() {
        for (SharedStore store : directories.sharedStores()) {
            if (store.damage() != null && damagedStores.add(store.root())) {
                LOG.error("{}", store.damage());
            }
            if (store.refusal() != null ? refusingStores.add(store.root()) : refusingStores.remove(store.root())) {
                replicas.all()
                        .forEach(handle ->
                                engine.workers().get(handle.worker()).submit(new Control.LeadershipDeclined(handle)));
            }
        }
    }

    private void measure() {
        Map<FileStore, Disk> measured = new LinkedHashMap<>();
        Map<Path, DiskUsage> low = new LinkedHashMap<>();
        for (Path root : directories.roots()) {
            DiskUsage usage = usageOf(root);
            if (usage != null) {
                measured.putIfAbsent(usage.disk(), new Disk(root, usage));
                if (usage.isLow()) {
                    low.put(root, usage);
                }
            }
        }
        disks = List.copyOf(measured.values());
        engine.snapshots().space().setLowStateDisks(low);
    }

    /** A released ballast counts as used. Otherwise replicas would resume, and fill the space of the next deletion. */
    private @Nullable DiskUsage usageOf(Path root) {
        DiskUsage usage = DiskUsage.of(root);
        SharedStore store = directories.sharedStoreAt(root);
        if (usage == null || store == null) {
            return usage;
        }
        long freeBytes = usage.freeBytes() - store.missingBallastBytes(usage.reserveBytes());
        return new DiskUsage(usage.disk(), Math.max(0, freeBytes), usage.totalBytes());
    }

    /** A report of an idle disk is repeated less often, unless a leader that has missed it would fill the disk. */
    private void report(long nowNs) {
        DiskUsage usage = fullest().orElse(null);
        boolean near = usage != null && usage.freeBytes() - usage.reserveBytes() < NEAR_BYTES;
        if (usage == null || (!near && reported == null)) {
            return;
        }
        StateDisk report = new StateDisk(usage.freeBytes() - unflushedBytes(), usage.reserveBytes(), isReserveOpen());
        if (!report.equals(reported) || usage.isLow() || nowNs - reportedNs >= PERIOD_NS) {
            engine.snapshots().space().reports().put(engine.network().hostId(), report, nowNs);
            engine.workers().broadcast(report);
            reportedNs = nowNs;
        }
        reported = near ? report : null;
    }

    private long unflushedBytes() {
        long bytes = 0;
        for (ReplicaHandle handle : replicas.all()) {
            ManagedStorage machine = handle.machine().storage();
            bytes += machine == null ? 0 : machine.unflushedBytes();
        }
        return bytes;
    }

    /** See {@link io.flotilla.NodeHost#openReserve}. */
    public void openReserve(long durationNs) {
        reserveOpenUntilNs = engine.network().clock().nanoTime() + durationNs;
    }

    private boolean isReserveOpen() {
        return reserveOpenUntilNs - engine.network().clock().nanoTime() > 0;
    }

    private Optional<DiskUsage> fullest() {
        return disks.stream()
                .map(Disk::usage)
                .min(Comparator.comparingLong(usage -> usage.freeBytes() - usage.reserveBytes()));
    }

    /** The problems for the host's health. */
    public List<Problem> problems() {
        List<Problem> problems = new ArrayList<>();
        for (Disk disk : disks) {
            if (disk.usage.isLow()) {
                problems.add(Problem.of(
                        ProblemKind.STATE_DISK_LOW,
                        "the disk of " + disk.root + " is low on space: " + disk.usage.freeBytes()
                                + " bytes are free, and its reserve is " + disk.usage.reserveBytes()
                                + (isReserveOpen()
                                        ? "; commands may use the reserve for now, so delete data"
                                        : "; groups without a quorum on other disks may refuse commands")
                                + "; free space or move groups away before writes fail"));
            }
        }
        for (SharedStore store : directories.sharedStores()) {
            Optional.ofNullable(store.refusal()) // it names the damage too, and its step comes first
                    .or(() -> Optional.ofNullable(store.damage()))
                    .ifPresent(text -> problems.add(Problem.of(
                            store.needsRestart() ? ProblemKind.STORE_NEEDS_RESTART : ProblemKind.STORE_DAMAGED, text)));
            store.problems().forEach(text -> problems.add(Problem.of(ProblemKind.STORAGE_FAULT, text)));
        }
        unowned.describe(text -> problems.add(Problem.of(ProblemKind.UNOWNED_DIRECTORY, text)));
        return problems;
    }

    public StateInfo info() {
        Optional<DiskUsage> fullest = fullest();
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
