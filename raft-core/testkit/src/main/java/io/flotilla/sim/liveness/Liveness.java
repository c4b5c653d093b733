package io.flotilla.sim.liveness;

import io.flotilla.GroupInfo;
import io.flotilla.NodeHost;
import io.flotilla.sim.Setting;
import io.flotilla.sim.SimHost;
import io.flotilla.sim.Violation;
import io.flotilla.sim.World;
import io.flotilla.sim.check.GroupFacts;
import io.flotilla.sim.check.Invariant;
import io.flotilla.sim.work.Clients;
import io.flotilla.sim.work.Operation;
import io.flotilla.sim.work.Workload;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The recovery phase of a run ({@link Invariant#LIVENESS}, {@link Invariant#NO_VAIN_WORK}, {@link Invariant#BOUNDED}).
 * Faults end, but at first only a core of hosts, with a quorum of every group, is up. The core must converge in
 * bounded virtual time, serve every group, and then be idle with nothing pending. It must also recover from a power
 * failure.
 */
public final class Liveness {
    private static final long TIMEOUTS_TO_CONVERGE = 60;
    private static final long TIMEOUTS_OF_QUIET = 5;
    private static final long TIMEOUTS_OF_PAUSE = 3;
    private static final long TIMEOUTS_OF_CUT = 6;
    private static final long TIMEOUTS_OF_BLINK = 10;
    /** The high-latency check runs only with election timeouts of at least this. */
    private static final long FAR_FROM_NS = 1_000_000_000L;

    private static final long FAR_NS = 200_000_000L;
    /** Earlier entries are the bootstrap membership and the first no-op, which a state machine never needs. */
    private static final long FIRST_COMMAND = 3;
    /** A short cut lasts an election timeout divided by this. */
    private static final long BLINK_PART = 4;

    private static final long STEADY_PARTS = 15;

    private static final long HAND_OVER_NS = 2_000_000_000L;
    private static final long READY_WITHIN_NS = 1_000_000_000L;
    private static final long SLACK_NS = 10_000_000_000L;
    private static final long BETWEEN_QUESTIONS_NS = 50_000_000;

    private final World world;
    private final Clients clients;
    private final Workload workload;
    private final List<SimHost> core = new ArrayList<>();
    /** By group, the responses still needed to show that it is served. */
    private final int[] missing;

    public Liveness(World world, Clients clients, Workload workload) {
        this.world = world;
        this.clients = clients;
        this.workload = workload;
        this.missing = new int[world.shape().number(Setting.GROUPS) + 1];
    }

    /** Runs the phase. Throws a {@link Violation} if the core does not converge. */
    public void run() {
        clients.stop();
        world.network().heal();
        if (world.shape().changesMembers() && !new FinalMembers(world).settle()) {
            return;
        }
        chooseCore();
        long electionNs = world.shape().get(Setting.ELECTION_MS) * 1_000_000;
        converge(electionNs);
        ready(electionNs);
        checkShortCut(electionNs);
        checkHighLatency(electionNs);
        handOver(electionNs);
        quiet(electionNs);
        rejoin(electionNs);
        comeBack();
        LivenessScenarios.run(LivenessScenarios.OF_HOSTS, world, this);
        LivenessScenarios.run(LivenessScenarios.OF_USERS, world, this);
        new WitnessFailover().run(world, this);
        new LeaseEndsInTime().run(world, this);
        new IdleCheck(world, core).await();
        reboot(electionNs);
        repeatSessionCommands();
        loseMachines();
    }

    /** The hosts that are up and connected. They include a quorum of each group. */
    List<SimHost> core() {
        return core;
    }

    long electionNs() {
        return world.shape().get(Setting.ELECTION_MS) * 1_000_000;
    }

    /** Every request in this phase completes within this time. */
    long soonNs() {
        return TIMEOUTS_OF_BLINK * electionNs() + SLACK_NS;
    }

    /** The host of the core that reports leading the group; null if there is none. */
    @Nullable
    SimHost leaderOf(long group) {
        for (SimHost host : core) {
            NodeHost node = host.node();
            if (node != null
                    && node.info().groups().stream()
                            .anyMatch(info ->
                                    info.groupId() == group && info.leader().replicaId() == info.replicaId())) {
                return host;
            }
        }
        return null;
    }

    /** Runs until these operations have completed, or should have. */
    void await(List<Operation> asked) {
        long untilNs = world.nowNs() + soonNs();
        while (asked.stream().anyMatch(Operation::isOpen) && world.nowNs() < untilNs) {
            world.step();
        }
    }

    /** A random group. */
    long anyGroup() {
        return 1 + world.numbers().below(world.shape().get(Setting.GROUPS));
    }

    /** A random element. */
    <T> T any(List<T> all) {
        return all.get((int) world.numbers().below(all.size()));
    }

    /** Lets the frames in flight arrive, then runs {@link #converge(long)}. */
    void converge() {
        letArrive(electionNs());
        converge(electionNs());
    }

    /** Checks that every group commits a command, and that all its replicas in the core apply it and serve a read. */
    private void converge(long electionNs) {
        long untilNs = world.nowNs() + TIMEOUTS_TO_CONVERGE * electionNs + SLACK_NS;
        settled = 1;
        for (long group = 1; group <= world.shape().get(Setting.GROUPS); group++) {
            missing[(int) group] = 1;
            write(group, untilNs);
        }
        while (!converged()) {
            if (world.nowNs() > untilNs || !world.step()) {
                throw world.violated(
                        Invariant.LIVENESS, "the core " + core + " does not come together: " + describeProblems());
            }
        }
    }

    private void chooseCore() {
        List<SimHost> kept = new ArrayList<>(world.hosts());
        kept.removeIf(SimHost::isWiped);
        for (SimHost host : List.copyOf(kept)) {
            if (world.numbers().chance(40) && host.groups().stream().allMatch(world.facts()::isFounded)) {
                kept.remove(host);
                if (!hasQuorums(kept)) {
                    kept.add(host);
                }
            }
        }
        for (SimHost host : world.hosts()) {
            boolean mustRestart = host.isExcused() || host.disk().hangs();
            host.calm();
            if (kept.contains(host)) {
                core.add(host);
                if (mustRestart) {
                    host.crash();
                }
                host.start();
                host.groups().forEach(host::startReplica);
            } else {
                host.crash();
                world.network().banish(host.index());
            }
        }
    }

    /** Restarts the hosts outside the core that still have their disks, however far behind they are. */
    private void comeBack() {
        world.network().heal();
        for (SimHost host : world.hosts()) {
            if (host.isWiped()) {
                world.network().banish(host.index());
            } else if (!core.contains(host)) {
                core.add(host);
                host.start();
            }
        }
        converge();
    }

    /** True if these hosts have a quorum of every group. */
    boolean hasQuorums(List<SimHost> hosts) {
        for (long group = 1; group <= world.shape().get(Setting.GROUPS); group++) {
            if (!world.canDecide(group, hosts::contains)) {
                return false;
            }
        }
        return true;
    }

    /**
     * Proposes through random hosts of the core until it succeeds. Every replica in the core must then serve a read.
     */
    private void write(long group, long untilNs) {
        SimHost host = core.get((int) world.numbers().below(core.size()));
        ask(workload.probe(world, group), host, untilNs, () -> write(group, untilNs), () -> {
            for (SimHost each : core) {
                if (each.replicaOf(group) != 0 && !each.isWitness(group)) {
                    missing[(int) group]++;
                    read(group, each, untilNs);
                }
            }
        });
    }

    /** Retries a read until it succeeds. */
    private void read(long group, SimHost host, long untilNs) {
        ask(workload.look(world, group), host, untilNs, () -> read(group, host, untilNs), () -> {});
    }

    private void ask(Operation operation, SimHost host, long untilNs, Runnable again, Runnable then) {
        boolean asked = clients.call(operation, host, () -> {
            if (operation.succeeded()) {
                missing[(int) operation.group()]--;
                then.run();
            } else {
                later(again, untilNs);
            }
        });
        if (!asked) {
            later(again, untilNs);
        }
    }

    private void later(Runnable again, long untilNs) {
        world.after(BETWEEN_QUESTIONS_NS, () -> {
            if (world.nowNs() <= untilNs) {
                again.run();
            }
        });
    }

    private int settled = 1;

    /** Checks the groups in order. A converged group stays so, because it gets no more requests. */
    private boolean converged() {
        while (settled <= world.shape().number(Setting.GROUPS)) {
            if (missing[settled] > 0 || !agrees(settled)) {
                return false;
            }
            settled++;
        }
        return clients.pending() == 0;
    }

    private boolean agrees(long group) {
        GroupFacts facts = world.facts().group(group);
        for (SimHost host : core) {
            long replica = host.replicaOf(group);
            if (replica == 0 ? awaitsInvitation(host, group) : applied(host, facts) < facts.committedCommand()) {
                return false;
            }
        }
        return true;
    }

    /** A returning host may learn of its replica's removal while the group already lists a new replica on it. */
    private boolean awaitsInvitation(SimHost host, long group) {
        SimHost leader = world.shape().changesMembers() ? leaderOf(group) : null;
        return leader != null
                && nodeOf(leader).info(group).membership().members().values().stream()
                        .anyMatch(member -> member.hostId().equals(host.toString()));
    }

    /** A witness has no state machine to observe, so its host is asked. */
    private long applied(SimHost host, GroupFacts group) {
        if (host.isWitness(group.id())) {
            return host.runs(group.id()) ? nodeOf(host).info(group.id()).appliedIndex() : 0;
        }
        return group.replica(host.replicaOf(group.id())).applied();
    }

    /** Checks that every replica in the core reports ready. */
    private void ready(long electionNs) {
        letArrive(electionNs);
        Map<String, CompletableFuture<?>> asked = new TreeMap<>();
        for (SimHost host : core) {
            NodeHost node = nodeOf(host);
            for (long group : host.groups()) {
                asked.put("group " + group + " at " + host, node.ready(group, Duration.ofNanos(READY_WITHIN_NS)));
            }
        }
        world.runFor(2 * READY_WITHIN_NS);
        asked.forEach((where, answer) -> world.expect(
                answer.isDone() && !answer.isCompletedExceptionally(),
                Invariant.LIVENESS,
                where + " is never ready: " + answer));
    }

    /**
     * Cuts all links for less than any timeout, with requests to every replica in flight. No request may wait for its
     * distant deadline: reads are retried, and requests on a broken connection fail.
     */
    private void checkShortCut(long electionNs) {
        long soonNs = TIMEOUTS_OF_BLINK * electionNs + SLACK_NS;
        List<Operation> asked = new ArrayList<>();
        askAll(soonNs, asked);
        world.runFor(world.numbers().below(responseTimeNs()));
        List<Long> terms = terms();
        world.network().cutAll(world.nowNs() + electionNs / BLINK_PART);
        if (world.numbers().chance(50)) {
            askAll(soonNs, asked);
        }
        world.runFor(soonNs);
        asked.forEach(operation -> world.expect(
                !operation.isOpen(),
                Invariant.LIVENESS,
                operation + " of group " + operation.group() + " at h" + operation.host()
                        + " waits for its deadline after a short cut"));
        mustHaveBeenRead(asked, terms, "a short cut");
        letArrive(electionNs);
    }

    /**
     * Whether a short cut or high latency cannot cause an election, because CPU and network delays are far below the
     * election timeout.
     */
    boolean isSteady() {
        long us = world.shape().get(Setting.CPU_US)
                + 2 * world.shape().get(Setting.NET_US)
                + world.shape().get(Setting.ROUND_TRIP_US);
        return 1000 * world.shape().get(Setting.ELECTION_MS) >= STEADY_PARTS * us;
    }

    /** The approximate response time of a request. */
    long responseTimeNs() {
        long oneWayUs = world.shape().get(Setting.NET_US) + world.shape().get(Setting.ROUND_TRIP_US) / 2;
        return 1000
                * (5 * oneWayUs
                        + 2
                                * (world.shape().get(Setting.DISK_US)
                                        + world.shape().get(Setting.FLUSH_US)));
    }

    /** Raises the latency above the retry interval of reads. The late responses must still complete them. */
    private void checkHighLatency(long electionNs) {
        if (electionNs < FAR_FROM_NS) {
            return;
        }
        long soonNs = TIMEOUTS_OF_BLINK * electionNs + SLACK_NS;
        world.network().delayAll(FAR_NS, world.nowNs() + 2 * electionNs + soonNs);
        world.runFor(2 * electionNs);
        List<Long> terms = terms();
        List<Operation> asked = new ArrayList<>();
        askAll(soonNs, asked);
        world.runFor(soonNs);
        mustHaveBeenRead(asked, terms, "a long way");
        letArrive(electionNs);
    }

    /** Runs until the frames in flight have arrived and been processed. */
    private void letArrive(long electionNs) {
        world.runFor(world.network().lastArrivalNs() - world.nowNs() + 2 * electionNs);
    }

    /** Checks that all reads succeeded, unless a leader changed. */
    private void mustHaveBeenRead(List<Operation> asked, List<Long> terms, String despite) {
        boolean led = isSteady() && terms.equals(terms());
        asked.forEach(operation -> world.expect(
                !led || !operation.isRead() || operation.succeeded(),
                Invariant.LIVENESS,
                operation + " failed for " + despite));
    }

    private void askAll(long soonNs, List<Operation> asked) {
        for (SimHost host : core) {
            for (long group : host.groups()) {
                ask(group, host, 2 * soonNs, asked);
            }
        }
    }

    /** Proposes once, with a deadline that is far away, if the host has a replica. */
    void propose(long group, SimHost host, List<Operation> asked) {
        ask(workload.probe(world, group), host, 2 * soonNs(), asked);
    }

    /** Reads once, with a deadline that is far away, if the host has a replica. */
    void readOnce(long group, SimHost host, List<Operation> asked) {
        ask(workload.look(world, group), host, 2 * soonNs(), asked);
    }

    /** Reads and proposes once, with that timeout, if the host has a replica. */
    void ask(long group, SimHost host, long timeoutNs, List<Operation> asked) {
        ask(workload.look(world, group), host, timeoutNs, asked);
        ask(workload.probe(world, group), host, timeoutNs, asked);
    }

    /** As {@link #propose}, with as long a command as the workload has. */
    void proposeLarge(long group, SimHost host, List<Operation> asked) {
        ask(workload.large(world, group), host, 2 * soonNs(), asked);
    }

    private void ask(Operation operation, SimHost host, long timeoutNs, List<Operation> asked) {
        if (operation.isRead() && host.isWitness(operation.group())) {
            return;
        }
        if (clients.call(operation, host, timeoutNs, () -> {})) {
            asked.add(operation);
        }
    }

    /**
     * Applies commands and then transfers leaderships, so that each log ends in a no-op when state machines sync and
     * logs are compacted.
     */
    private void handOver(long electionNs) {
        converge(electionNs);
        for (SimHost host : core) {
            NodeHost node = nodeOf(host);
            for (GroupInfo info : node.info().groups()) {
                if (info.leader().replicaId() == info.replicaId()) {
                    host.transfer(info.groupId(), nextMember(info), HAND_OVER_NS);
                }
            }
        }
        world.runFor(2 * HAND_OVER_NS + TIMEOUTS_OF_CUT * electionNs);
    }

    /** The member after this one, which may be itself. */
    static long nextMember(GroupInfo info) {
        SortedMap<Long, String> voters = info.membership().voters();
        SortedMap<Long, String> behind = voters.tailMap(info.replicaId() + 1);
        return behind.isEmpty() ? voters.firstKey() : behind.firstKey();
    }

    /** Cuts the power of all hosts at once. The durable state must be enough to continue. */
    private void reboot(long electionNs) {
        core.forEach(SimHost::crash);
        core.forEach(SimHost::start);
        converge(electionNs);
    }

    /** The session tables must have survived all installs, compactions and restarts. */
    private void repeatSessionCommands() {
        List<Operation> asked = new ArrayList<>();
        for (Operation repeat : clients.deferredRepeats()) {
            ask(repeat, any(core), 2 * soonNs(), asked);
        }
        if (!asked.isEmpty()) {
            await(asked);
            for (Operation repeat : asked) {
                if (repeat.isOpen()) {
                    throw world.violated(
                            Invariant.LIVENESS,
                            repeat + " has no answer from "
                                    + nodeOf(world.host(repeat.host())).status());
                }
            }
            converge();
        }
    }

    /** Deletes one host's state machine data. A replica whose log was compacted must then refuse to start. */
    private void loseMachines() {
        SimHost host = core.get(0);
        List<Long> compacted = nodeOf(host).info().groups().stream()
                .filter(info -> info.firstIndex() > FIRST_COMMAND)
                .map(GroupInfo::groupId)
                .toList();
        compacted.forEach(group -> host.loseMachine(group, 0));
        host.start();
        for (long group : compacted) {
            world.expect(
                    !host.runs(group),
                    Invariant.LOUD_DAMAGE,
                    host + " starts a machine of group " + group + " with a hole in it");
        }
    }

    /** Checks that idle groups keep their terms and leaders, even across a pause of all hosts. */
    private void quiet(long electionNs) {
        List<Long> terms = terms();
        world.runFor(TIMEOUTS_OF_QUIET * electionNs);
        world.expect(
                terms.equals(terms()),
                Invariant.NO_VAIN_WORK,
                "elections go on in peace: terms " + terms + ", then " + terms());
        long pauseNs = SLACK_NS + TIMEOUTS_OF_PAUSE * electionNs;
        core.forEach(host -> host.pause(pauseNs));
        world.runFor(pauseNs + TIMEOUTS_OF_QUIET * electionNs);
        world.expect(
                terms.equals(terms()),
                Invariant.NO_VAIN_WORK,
                "a pause of all starts elections: terms " + terms + ", then " + terms());
    }

    /** Isolates a host without leaderships, then reconnects it. That must not depose any leader (thesis §9.6). */
    private void rejoin(long electionNs) {
        for (SimHost host : core) {
            List<SimHost> others = new ArrayList<>(core);
            others.remove(host);
            if (leadsNothing(host) && hasQuorums(others)) {
                List<Long> terms = terms();
                long cutNs = TIMEOUTS_OF_CUT * electionNs;
                world.network().split(1L << host.index(), world.nowNs() + cutNs);
                world.runFor(cutNs + TIMEOUTS_OF_CUT * electionNs + SLACK_NS);
                world.expect(
                        terms.equals(terms()),
                        Invariant.NO_VAIN_WORK,
                        host + " comes back: terms " + terms + ", then " + terms());
                return;
            }
        }
    }

    private boolean leadsNothing(SimHost host) {
        return nodeOf(host).info().groups().stream()
                .noneMatch(info -> info.leader().replicaId() == info.replicaId());
    }

    /** The process of a host of the core. */
    NodeHost nodeOf(SimHost host) {
        NodeHost node = host.node();
        if (node == null) {
            throw world.violated(Invariant.LIVENESS, host + " of the core is down");
        }
        return node;
    }

    List<Long> terms() {
        List<Long> terms = new ArrayList<>();
        for (SimHost host : core) {
            NodeHost node = nodeOf(host);
            for (GroupInfo info : node.info().groups()) {
                if (!info.leader().isKnown()) {
                    throw world.violated(Invariant.LIVENESS, "no leader is known: " + info);
                }
                terms.add(info.leader().term());
            }
        }
        return terms;
    }

    private String describeProblems() {
        StringBuilder text = new StringBuilder(
                "group " + settled + (missing[Math.min(settled, missing.length - 1)] > 0 ? " is not served" : ""));
        for (SimHost host : core) {
            NodeHost node = host.node();
            text.append('\n').append(host).append(": ").append(node == null ? "down" : node.status());
        }
        return text.toString();
    }
}
