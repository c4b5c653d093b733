package io.flotilla.sim.fleet;

import io.flotilla.ReplicaResolver;
import io.flotilla.config.GroupConfig;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.StoppedException;
import java.io.IOException;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** The user's code on one host: its resolver, the disk of its state machines, and their faults. */
final class Application implements ReplicaResolver {
    /** A status names only the class of an exception, so each fault has its own. */
    static final class OpenFailure extends IOException {}

    static final class UpdateFailure extends IllegalStateException {}

    static final class RestoreFailure extends IOException {}

    /** The durable state of on-disk state machines, by group. */
    final Map<Long, ChainState> disk = new TreeMap<>();

    long declineUntilMs;
    long failOpenUntilMs;
    long failRestoreUntilMs;
    long slowUntilMs;
    /** The application version of the running process, and of the next one. */
    int build = Versions.NEWEST;

    int nextBuild = Versions.NEWEST;
    /** The groups whose next update throws. */
    final Set<Long> throwsOnce = new TreeSet<>();
    /** By group: the time until which every update throws. */
    final Map<Long, Long> throwsUntilMs = new TreeMap<>();
    /** The groups in which a state machine has thrown on this host. */
    final Set<Long> threw = new TreeSet<>();

    /** The time of the first invitation, open or restore that was refused since {@link #heal}; negative if none was. */
    long firstRefusalMs = -1;

    private final Cluster cluster;
    private final FleetHost host;

    Application(Cluster cluster, FleetHost host) {
        this.cluster = cluster;
        this.host = host;
    }

    @Override
    public @Nullable StateMachineFactory factory(long groupId) {
        if (!refuses(declineUntilMs, "invitation declined")) {
            return machines(groupId);
        }
        if (cluster.numbers.chance(50)) {
            throw new IllegalStateException("the resolver is broken");
        }
        return null;
    }

    @Override
    public GroupConfig settings(GroupConfig defaults) {
        FleetSettings settings = cluster.settings;
        int multiple = 1 + (int) ((defaults.groupId() + host.number) % settings.electionSpread());
        return defaults.withElectionTimeoutMs(settings.electionMs() * multiple)
                .withRetainLogBytes(settings.retainLogBytes())
                .withSnapshotAfter(settings.snapshotEntries(), defaults.snapshotAfterBytes());
    }

    @Override
    public void deleteState(long groupId, long replicaId) {
        disk.remove(groupId);
    }

    StateMachineFactory machines(long groupId) {
        return ChainMachine.factory(cluster, host, cluster.group(groupId));
    }

    /** Whether the group's update must throw now. */
    boolean failsUpdate(long groupId) {
        boolean once = throwsOnce.remove(groupId);
        if (!once && cluster.nowMs() >= throwsUntilMs.getOrDefault(groupId, 0L)) {
            return false;
        }
        cluster.log(host + " throws in an update of group " + groupId);
        cluster.reach(once ? "update threw once" : "update kept throwing");
        threw.add(groupId);
        return true;
    }

    void beforeOpen() throws IOException {
        if (refuses(failOpenUntilMs, "open failed")) {
            throw new OpenFailure();
        }
    }

    void beforeRestore(StopSignal stop) throws IOException, StoppedException {
        takeTime(stop, "slow restore");
        if (refuses(failRestoreUntilMs, "restore failed")) {
            throw new RestoreFailure();
        }
    }

    /** Blocks while the host is slow. Other events continue meanwhile. */
    void takeTime(StopSignal stop, String situation) throws StoppedException {
        long process = host.process;
        if (cluster.nowMs() < slowUntilMs) {
            cluster.reach(situation);
            cluster.stage.runUntil(() -> stop.isStopped() || host.process != process, slowUntilMs - cluster.nowMs());
        }
        if (stop.isStopped() || host.process != process) {
            throw new StoppedException();
        }
    }

    private boolean refuses(long untilMs, String situation) {
        if (cluster.nowMs() >= untilMs) {
            return false;
        }
        cluster.reach(situation);
        firstRefusalMs = firstRefusalMs < 0 ? cluster.nowMs() : firstRefusalMs;
        return true;
    }

    void heal() {
        throwsOnce.clear();
        throwsUntilMs.clear();
        nextBuild = Versions.NEWEST;
        declineUntilMs = 0;
        failOpenUntilMs = 0;
        failRestoreUntilMs = 0;
        slowUntilMs = 0;
        firstRefusalMs = -1;
    }
}
