package io.flotilla.sim;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.model.MemberSpec;
import io.flotilla.model.Membership;
import io.flotilla.sim.check.Invariant;
import io.flotilla.sim.watch.Operator;
import io.flotilla.statemachine.StateMachineKind;
import io.flotilla.testkit.SeededRandom;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** One machine of the world: a process that comes and goes, and disks that stay. */
public final class SimHost {
    private static final long FULL = Long.MAX_VALUE;

    /** Before a start that a failing disk prevented is tried again. */
    private static final long RETRY_NS = 100_000_000;

    private final World world;
    private final int index;
    private final String name;
    private final HostMachines machines;
    private final HostReplicas replicas;
    private final SimStore.Disk disk;
    private final Operator operator;

    /** What somebody asked its process for, beside the clients: when that is closed in order, all of it has ended. */
    private final List<CompletableFuture<?>> owed = new ArrayList<>();

    /** Groups that somebody asked it to hand over. */
    private final Set<Long> transfers = new TreeSet<>();
    /** Groups that somebody asked it to give other members. */
    private final Set<Long> changes = new TreeSet<>();

    private @Nullable NodeHost node;
    /** The one that is being closed. */
    private @Nullable NodeHost closed;

    private @Nullable SimAgents agents;
    private @Nullable Endpoint endpoint;
    private @Nullable SimExecutor executor;
    private HostClock clock;
    private long life;
    private long pausedUntilNs;
    private long lastPauseNs;
    private long startedNs;
    /** When its disks last had space again; {@link #FULL} while they have none. */
    private long fullUntilNs;

    /** By host: when the newest frame of it came. */
    private final long[] heardNs;

    private long slowUntilNs;
    private long slowFactor = 1;
    private boolean wiped;
    private boolean closing;
    private boolean opening;
    private boolean wasClosed;
    private boolean excused;
    private boolean damaged;

    SimHost(World world, int index, Setup setup) {
        this.world = world;
        this.index = index;
        this.name = nameOf(index);
        this.disk = new SimStore.Disk(world, this, setup);
        this.operator = new Operator(world, this);
        this.replicas = new HostReplicas(world, this);
        this.machines = new HostMachines(() -> fullUntilNs == FULL, this::onMachineFails);
        this.clock = new HostClock(world, 0, 0);
        this.heardNs = new long[world.shape().number(Setting.HOSTS)];
    }

    static String nameOf(int index) {
        return "h" + (index + 1);
    }

    public static int indexOf(String name) {
        return name.charAt(1) - '1';
    }

    /** From 0. */
    public int index() {
        return index;
    }

    /** From 1, as in names and scenarios. */
    public int number() {
        return index + 1;
    }

    /** Its process; null while there is none. */
    public @Nullable NodeHost node() {
        return node;
    }

    public boolean isUp() {
        return node != null;
    }

    /** Counts its processes. */
    public long life() {
        return life;
    }

    /** The disk of its log. */
    public SimStore.Disk disk() {
        return disk;
    }

    /** Its clock stands elsewhere from now on, which no clock may do. */
    public void jumpClock(long ns) {
        clock.jump(ns);
    }

    HostClock clock() {
        return clock;
    }

    public long pausedUntilNs() {
        return pausedUntilNs;
    }

    /** A frame of another host came. */
    void heard(SimHost from) {
        heardNs[from.index] = world.nowNs();
    }

    /** When the newest frame of another host came. */
    public long heardNs(SimHost from) {
        return heardNs[from.index];
    }

    /** When it was last started, or the newest time ended, or will, in which its threads or its log waited for what they need. */
    public long undisturbedSinceNs() {
        return Math.max(Math.max(startedNs, fullUntilNs), freeSinceNs());
    }

    /** When the newest time ended, or will, in which its threads were paused or slow. */
    public long freeSinceNs() {
        return Math.max(lastPauseNs, slowUntilNs);
    }

    /** For how long its log writer has owed an answer; 0 when it owes none. */
    public long storeOwesNs() {
        SimAgents running = agents;
        return running == null ? 0 : running.storeOwesNs();
    }

    /** True once one of its disks has lost everything and nothing can take its place: nobody may rely on it again. */
    public boolean isWiped() {
        return wiped;
    }

    /** True if something was done to it, in this life or an earlier one, for which a replica may be quarantined. */
    public boolean isDamaged() {
        return damaged;
    }

    /** True if something was done to this process that may take it, or replicas of it, out until it is started again. */
    public boolean isExcused() {
        return excused;
    }

    /** From now on it may say that it takes no part, until its process is started again after a while. */
    void excuse(long restartNs) {
        excused = true;
        damaged = true;
        long now = life;
        world.after(restartNs, () -> {
            if (life == now) {
                crash();
                start();
            }
        });
    }

    private void onMachineFails(long group, long restartNs) {
        excuse(restartNs);
        operator.onMachineThrew(group, restartNs / 2);
    }

    /**
     * What its process was asked for ends within a time, unless the process does, or lacks what it needs. When its log store has failed, or does meanwhile, what cannot be done any more
     * is said as soon.
     */
    public void mustEnd(CompletableFuture<?> future, long withinNs, String what) {
        owed.add(future);
        mustEnd(node, world.nowNs(), future, withinNs, what);
    }

    private void mustEnd(
            @Nullable NodeHost asked, long sinceNs, CompletableFuture<?> future, long withinNs, String what) {
        world.after(withinNs, () -> {
            long failedNs = disk.failedNs();
            if (failedNs > 0 && failedNs < withinNs) {
                mustEnd(asked, sinceNs, future, withinNs, what);
                return;
            }
            SimAgents running = agents;
            boolean waived = node != asked
                    || undisturbedSinceNs() > sinceNs
                    || (failedNs <= 0 && storeOwesNs() > 0)
                    || (running != null && running.storeWasLateNs() > sinceNs);
            expect(waived || future.isDone(), Invariant.CALLS_END, "does not end " + what);
        });
    }

    /** @param what follows its name */
    private void expect(boolean holds, Invariant invariant, String what) {
        world.expect(holds, invariant, this + " " + what);
    }

    /** True if, since then, something was in the way of its threads, or is now in the way of its log. */
    public boolean isDisturbed(long sinceNs) {
        return undisturbedSinceNs() > sinceNs || storeOwesNs() > 0 || disk.failedNs() > 0;
    }

    /** Nothing that was still to go wrong on it does. */
    public void calm() {
        setFull(false);
        disk.calm();
        machines.calm();
    }

    /** While true, its log saves only what makes space, and its machines cannot sync. */
    public void setFull(boolean full) {
        fullUntilNs = full ? FULL : Math.min(fullUntilNs, world.nowNs());
        disk.setFull(full);
    }

    /** Frames that its process has thrown away. */
    long droppedFrames() {
        NodeHost running = node;
        return running == null ? 0 : running.info().counters().getOrDefault("frames_dropped_inbound", 0L);
    }

    /** As {@link #handOver}. @return true if it was asked */
    public boolean transfer(long group, long target, long timeoutNs) {
        return handOver(group, target, timeoutNs) != null;
    }

    /** Asks its process to hand over a group to a replica, which must end in time. @return null if it has none, or no replica of the group */
    @Nullable
    public CompletableFuture<?> handOver(long group, long target, long timeoutNs) {
        NodeHost running = node;
        if (running == null || replicaOf(group) == 0) {
            return null;
        }
        transfers.add(group);
        var transfer = running.transferLeadership(group, target, Duration.ofNanos(timeoutNs));
        mustEnd(transfer, world.overdueNs(timeoutNs), "a transfer of group " + group);
        return transfer;
    }

    /** Asks its process for other members of a group, which must end in time. @return null if it has no replica of the group */
    @Nullable
    public CompletableFuture<Membership> reconfigure(long group, Map<String, MemberSpec> members, long timeoutNs) {
        NodeHost running = node;
        if (running == null || !runs(group)) {
            return null;
        }
        changes.add(group);
        return mustEnd(group, running.reconfigure(group, members, Duration.ofNanos(timeoutNs)), timeoutNs);
    }

    /** Asks its process to add another host to the members of a group, or to remove it. @return true if it was asked, and can */
    public boolean changeMember(long group, SimHost other, boolean add, long timeoutNs) {
        NodeHost running = node;
        if (running == null || !runs(group)) {
            return false;
        }
        changes.add(group);
        Duration timeout = Duration.ofNanos(timeoutNs);
        try {
            var change = add
                    ? other.replicas.addThrough(running, group, timeout)
                    : running.removeMember(group, other.name, timeout);
            var unused = mustEnd(group, change, timeoutNs);
        } catch (FlotillaException.InvalidRequest e) {
            return false; // it is no member
        }
        return true;
    }

    private CompletableFuture<Membership> mustEnd(long group, CompletableFuture<Membership> change, long timeoutNs) {
        mustEnd(change, world.overdueNs(timeoutNs), "a change of the members of group " + group);
        return change;
    }

    /** True if it was ever asked to change the members of that group. */
    public boolean wasAskedToReconfigure(long group) {
        return changes.contains(group);
    }

    /** True if it was ever asked to hand over that group. */
    public boolean wasAskedToTransfer(long group) {
        return transfers.contains(group);
    }

    /** What its state machines have, and what is to happen to them. */
    public HostMachines machines() {
        return machines;
    }

    public Operator operator() {
        return operator;
    }

    /** Starts its process, with all its replicas; nothing if it runs. */
    public void start() {
        if (node != null || closing || opening) {
            return;
        }
        life++;
        excused = false;
        wasClosed = false;
        startedNs = world.nowNs();
        Shape shape = world.shape();
        long ppm = shape.get(Setting.CLOCK_PPM);
        clock = new HostClock(
                world,
                world.numbers().nextLong() >> 2,
                ppm == 0 ? 0 : world.numbers().below(2 * ppm + 1) - ppm);
        SimAgents runner = new SimAgents(world, this);
        Endpoint ours = new Endpoint(world, this);
        NodeHost opened;
        opening = true; // an opening that fails waits for its threads, and everything goes on meanwhile
        try {
            opened = open(runner, ours);
        } catch (FlotillaException.BadDirectory e) {
            onNotOpened(runner, e);
            return;
        } finally {
            opening = false;
        }
        expect(!disk.hasFlippedRecord(), Invariant.LOUD_DAMAGE, "starts on a record of which a bit was turned");
        agents = runner;
        endpoint = ours;
        node = opened;
        for (long group = 1; group <= world.shape().get(Setting.GROUPS); group++) {
            startReplica(group);
        }
        operator.onStart(opened);
    }

    /** Its process says why it cannot be opened: there must be a reason, and nothing of it may be left. It is tried again. */
    void onNotOpened(SimAgents runner, FlotillaException.BadDirectory why) {
        expect(runner.isEnded(), Invariant.STAYS_UP, "leaves threads behind an opening that failed");
        expect(excused || disk.hasFlippedRecord(), Invariant.STAYS_UP, "does not start: " + why.getMessage());
        disk.crash();
        world.after(RETRY_NS, this::start);
    }

    private NodeHost open(SimAgents runner, Endpoint ours) {
        NodeHostConfig.Builder config = NodeHostConfig.builder(
                        "sim",
                        name,
                        Path.of("simulated", name),
                        disk.factory(),
                        (deployment, hostId, address, time) -> world.given(ours))
                .listenAddress(name + ":1")
                .engine(world.shape().engine())
                .clock(clock)
                .random(new SeededRandom(world.numbers().nextLong()))
                .agentRunner(runner)
                .snapshotStorage(disk.snapshots().open())
                .directoryGuard(directory -> () -> {});
        if (world.shape().is(Setting.EXECUTOR)) {
            executor = new SimExecutor(world, this);
            config.completionExecutor(executor);
        }
        return NodeHost.open(config.build());
    }

    /** Starts this host's replica of a group, if it has one or may get one, and it does not run. @return true if it runs now */
    public boolean startReplica(long group) {
        return replicas.start(group);
    }

    /** After what was done with a replica, nothing runs user code for it any more: its machine was closed, if it was ever made. */
    public void mustBeClosed(long group, String done) {
        replicas.mustBeClosed(group, done);
    }

    /** Tries to start this host's replica of a group, which it has held and which does not run, with founders that are others, and as another of the group's. It must be refused. */
    public void startWrongly(long group) {
        replicas.startWrongly(group);
    }

    /** Tries to start what contradicts the record: nothing may come of it. */
    void mustRefuse(NodeHost running, GroupConfig wrong) {
        replicas.mustRefuse(running, wrong);
    }

    /** True if its process runs a replica of the group. */
    public boolean runs(long group) {
        return replicas.runs(group);
    }

    /** True if its machine of a group, whoever made it, is durable by itself. */
    public boolean hasMachineOnDisk(long group) {
        return replicas.machine(group).kind() == StateMachineKind.ON_DISK;
    }

    /** The replica of a group that lives here; 0 for none. */
    public long replicaOf(long group) {
        return replicas.of(group);
    }

    /** Whether it joins the group only as a witness. */
    public boolean isWitness(long group) {
        return world.shape().isWitness(group, index);
    }

    /** Groups that have a replica here. */
    public List<Long> groups() {
        return replicas.groups();
    }

    /** Its machine loses power in the middle of what it does. What was not flushed is lost, or, by chance, was flushed and never reported. */
    public void crash() {
        if (end()) {
            machines.crash(world.numbers());
            world.hostLost();
        }
    }

    /**
     * Its process is killed in the middle of what it does. What its machines wrote is in the cache, and lost only with the power. A log store flushes before it is believed:
     * of its last save all is there or nothing, as after a crash.
     */
    public void kill() {
        if (end()) {
            world.hostLost();
        }
    }

    /**
     * Its process is closed in order: whoever asked it something is answered. What its machines wrote is in the cache. Called between events, or while a machine takes its time, never in
     * another event.
     */
    public void close() {
        NodeHost last = node;
        SimAgents running = agents;
        Endpoint ours = endpoint;
        if (last == null || running == null || ours == null) {
            return;
        }
        node = null;
        agents = null;
        endpoint = null;
        closing = true;
        closed = last;
        last.close();
        groups().forEach(group -> mustBeClosed(group, "was closed"));
        expect(running.isEnded() || machines.anyIsBusy(), Invariant.BOUNDED, "leaves threads behind when it is closed");
        if (executor != null) {
            executor.finish();
        }
        expect(owed.stream().allMatch(CompletableFuture::isDone), Invariant.CALLS_END, "is closed and owes an answer");
        ours.vanish();
        leave(running);
        closed = null;
        closing = false;
        wasClosed = true;
        world.hostLost();
    }

    /** Its process, also while that is being closed; null while there is none. */
    public @Nullable NodeHost askable() {
        return node != null ? node : closed;
    }

    /** True while its process is being closed. */
    public boolean isClosing() {
        return closing;
    }

    /** True if the newest of its processes was closed in order. */
    public boolean wasClosed() {
        return wasClosed;
    }

    /** True if there was a process to end. */
    private boolean end() {
        SimAgents running = agents;
        Endpoint ours = endpoint;
        if (node == null || running == null || ours == null) {
            return false;
        }
        ours.vanish();
        if (world.numbers().chance(50)) {
            running.finishWrites();
        }
        node = null;
        agents = null;
        endpoint = null;
        leave(running);
        return true;
    }

    /** Nothing of a process runs any more, and what was wrong with it alone is over. */
    private void leave(SimAgents last) {
        last.crash();
        owed.clear();
        machines.release(world.numbers());
        world.facts().onEnd(this);
        pausedUntilNs = 0;
        disk.crash();
    }

    /** Everything on its disks is gone, the process with it; or all but what its state machines have. */
    public void wipe(boolean keepMachines) {
        crash();
        wiped = !world.shape().changesMembers();
        operator.onWipe();
        disk.wipe();
        if (keepMachines) {
            machines.onLogsWiped();
        } else {
            machines.wipe();
        }
        groups().forEach(group -> world.facts().onWipe(group, replicaOf(group)));
    }

    /** Its disks go back to when a copy was made, the process with it, and what its state machines had on them is gone. Nobody may rely on it again. */
    public void rollBack(SimStore.Copy copy) {
        crash();
        wiped = true;
        damaged = true;
        disk.rollBack(copy);
        for (long group : groups()) {
            machines.lose(group, 0);
            world.facts().onWipe(group, replicaOf(group));
        }
    }

    /**
     * What its state machine of a group had on disk is gone but for the oldest so many of a hundred records, and the process with it. Its log is whole, and may have forgotten what the
     * machine asks for again.
     */
    public void loseMachine(long group, long keptPercent) {
        crash();
        wiped = true;
        damaged = true;
        machines.lose(group, keptPercent);
        disk.snapshots().lose(group + "-");
    }

    /** Nothing of its process runs for a while; clocks go on. */
    public void pause(long ns) {
        pausedUntilNs = Math.max(pausedUntilNs, world.nowNs() + ns);
        lastPauseNs = pausedUntilNs;
    }

    /** Its threads take so many times as long for a while. */
    public void slow(long factor, long ns) {
        slowFactor = factor;
        slowUntilNs = world.nowNs() + ns;
    }

    /** Its clock runs at another rate from now on. */
    public void setClockRate(long ppm) {
        clock.setRate(ppm);
    }

    long cpuDelayNs() {
        return delay(world.shape().get(Setting.CPU_US) * 1000);
    }

    long diskDelayNs() {
        long usual = world.shape().get(Setting.DISK_US) * 1000;
        return usual / 4 + delay(usual) + disk.stalledNs();
    }

    private long delay(long boundNs) {
        long ns = boundNs == 0 ? 0 : world.numbers().below(boundNs);
        return world.nowNs() < slowUntilNs ? ns * slowFactor + slowFactor * 10_000 : ns;
    }

    @Override
    public String toString() {
        return name;
    }
}
