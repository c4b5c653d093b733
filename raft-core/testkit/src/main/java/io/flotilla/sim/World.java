package io.flotilla.sim;

import io.flotilla.buffer.ByteView;
import io.flotilla.sim.check.Checkers;
import io.flotilla.sim.check.Facts;
import io.flotilla.sim.check.Invariant;
import io.flotilla.sim.work.MachineMaker;
import io.flotilla.spi.Transport;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A discrete-event simulation of hosts, network and time, on one thread. The same {@link Scenario} produces the same
 * events in the same order, on any machine.
 */
public final class World {
    /** Kinds of events, as they are counted. */
    public static final int FRAME = 1;

    public static final int TIMER = 2;
    public static final int DISK = 3;
    public static final int CALL = 4;
    public static final int ANSWER = 5;

    private static final int KINDS = 6;
    private static final long FIRST_NS = 1_000_000_000L;
    private static final long ACCURACY_NS = 50_000_000L;
    private static final long CLOCK_PART = 16;
    private static final long TURNS = 30;

    private final Scenario scenario;
    private final EventQueue queue = new EventQueue();
    private final Coroutines coroutines = new Coroutines();
    private final SeededNumbers numbers;
    private final List<SimHost> hosts = new ArrayList<>();
    private final Network network;
    private final Facts facts;
    private final Checkers checkers;
    private final MachineMaker machines;
    private final UnaryOperator<Transport> ends;
    private final long[] counts = new long[KINDS];
    private long nowNs = FIRST_NS;
    private long events;
    private long steps;
    private long faults;
    private long hash = 1125899906842597L;
    private @Nullable Violation violation;
    private @Nullable Runnable onHostLost;
    private final boolean scripted;
    /** The hosts, by index, whose frames a test writes in place of an engine. */
    private final BitSet impersonated = new BitSet();

    World(Scenario scenario, Setup setup) {
        this(scenario, setup, false);
    }

    private World(Scenario scenario, Setup setup, boolean scripted) {
        this.scripted = scripted;
        this.scenario = scenario;
        this.numbers = new SeededNumbers(scenario.seed());
        this.facts = new Facts(this, scripted);
        this.checkers = new Checkers(this, scripted);
        this.network = new Network(this);
        this.machines = setup.machines().apply(scenario.shape());
        this.ends = setup.network();
        for (int i = 0; i < scenario.shape().get(Setting.HOSTS); i++) {
            hosts.add(new SimHost(this, i, setup));
        }
    }

    /** A world with no running hosts, clients or faults, for tests of the checkers. */
    public static World still(Shape shape) {
        return new World(new Scenario(1, shape, List.of()), Setup.USUAL);
    }

    /** The world under a {@link Stage}. */
    static World scripted(Shape shape, long seed) {
        return new World(new Scenario(seed, shape, List.of()), Setup.USUAL, true);
    }

    void setImpersonated(SimHost host, boolean value) {
        impersonated.set(host.index(), value);
    }

    /** Whether a test starts the hosts and injects the faults, through a {@link Stage}. */
    boolean isScripted() {
        return scripted;
    }

    /** Shows the checkers a frame that {@code from} sends to the host with index {@code to}. */
    void onFrameSent(SimHost from, int to, ByteView frame, int length) {
        if (!impersonated.get(from.index())) {
            facts.onFrame(from, to, frame, length);
        }
    }

    public Scenario scenario() {
        return scenario;
    }

    public Shape shape() {
        return scenario.shape();
    }

    /** Virtual time in nanoseconds. */
    public long nowNs() {
        return nowNs;
    }

    /** How much virtual time has passed. */
    public long passedNs() {
        return nowNs - FIRST_NS;
    }

    /** The scenario's random source. */
    public SeededNumbers numbers() {
        return numbers;
    }

    public Network network() {
        return network;
    }

    /** The observed state of every group: committed entries, durable logs, votes and leaders. */
    public Facts facts() {
        return facts;
    }

    public Checkers checkers() {
        return checkers;
    }

    public List<SimHost> hosts() {
        return hosts;
    }

    /** Host number {@code number}, from 1. */
    public SimHost host(long number) {
        return hosts.get((int) number - 1);
    }

    MachineMaker machines() {
        return machines;
    }

    /** The transport that a process gets for this endpoint. */
    Transport given(Endpoint end) {
        return ends.apply(end);
    }

    /** Whether every group of this host is bootstrapped, and keeps a quorum if the host is wiped. */
    public boolean canLose(SimHost host) {
        return host.groups().stream()
                .allMatch(group -> facts.isFounded(group) && canDecide(group, other -> other != host));
    }

    /** Whether all peers of this host have persisted a position of its store that is beyond {@code copy}. */
    public boolean allKnowMore(SimHost host, SimStore.Copy copy) {
        return hosts.stream()
                .filter(other -> other != host && !other.isWiped())
                .filter(other -> other.groups().stream().anyMatch(host.groups()::contains))
                .allMatch(other -> other.disk().hasSeenBeyond(host, copy));
    }

    /**
     * Whether the intact replicas on those hosts form a quorum of the group, for any outcome of a pending membership
     * change.
     */
    public boolean canDecide(long group, Predicate<SimHost> those) {
        return facts.group(group)
                .canDecide(replica -> replica.isThere()
                        && !hosts.get(replica.host()).isWiped()
                        && those.test(hosts.get(replica.host())));
    }

    /** Schedules an action. */
    public void after(long delayNs, Runnable action) {
        at(nowNs + delayNs, new SimEvent() {
            @Override
            protected void happen() {
                action.run();
            }
        });
    }

    void at(long atNs, SimEvent event) {
        queue.add(Math.max(atNs, nowNs), event);
    }

    /** Runs an event again later, but before the events of that time that were scheduled after it. */
    void postpone(long atNs, SimEvent event) {
        queue.postpone(Math.max(atNs, nowNs), event);
    }

    /** Counts an event of a kind, and mixes it, its place and its time into the run's hash. */
    public void count(int kind, long place) {
        events++;
        counts[kind]++;
        note(nowNs * 31 + kind * 7L + place);
    }

    /** Mixes a number into the hash. */
    public void note(long value) {
        hash = (hash ^ value) * 0x9E3779B97F4A7C15L;
        hash ^= hash >>> 29;
    }

    /** Frames delivered, timers fired, disk operations completed, client calls and answers so far. */
    public long events() {
        return events;
    }

    /** Events of one kind. */
    public long events(int kind) {
        return counts[kind];
    }

    /** The number of injected faults that had a target. */
    public long faults() {
        return faults;
    }

    void onFault(Fault fault) {
        note(fault.atEvent());
        if (fault.inject(this)) {
            faults++;
        }
    }

    /**
     * The time by which a request with this timeout must have completed on an undisturbed host. It allows for 5 %
     * clock drift, the promised timer accuracy, and a few thread wake-ups.
     */
    public long overdueNs(long timeoutNs) {
        return timeoutNs + timeoutNs / CLOCK_PART + ACCURACY_NS + TURNS * shape().get(Setting.CPU_US) * 1000;
    }

    /** Hash over all events, their order and their times. */
    public long hash() {
        return hash;
    }

    /** Records a violation, and returns it for throwing. The first one ends the run, even if the engine catches it. */
    public Violation violated(Invariant invariant, String what) {
        return violated(invariant.toString(), what);
    }

    /** As {@link #violated(Invariant, String)}, for a custom rule. Its name must not contain a colon. */
    public Violation violated(String invariant, String what) {
        Violation made =
                new Violation(invariant, what + " (at event " + events + ", " + passedNs() / 1_000_000 + " ms)");
        if (violation == null && !facts.isWaived(made)) {
            violation = made;
        }
        return made;
    }

    /** As {@link #violated(Invariant, String)}, with a cause. */
    public Violation violated(Invariant invariant, String what, Throwable cause) {
        return violated(invariant.toString(), what, cause);
    }

    /** As {@link #violated(String, String)}, with a cause. A cause that is itself a violation is returned unchanged. */
    public Violation violated(String invariant, String what, Throwable cause) {
        if (cause instanceof Violation first) {
            return first;
        }
        Violation made = violated(invariant, what + ": " + cause);
        if (made.getCause() == null) {
            made.initCause(cause);
        }
        return made;
    }

    /** Fails the run unless {@code holds}. On hot paths, test first and build the message only on failure. */
    public void expect(boolean holds, Invariant invariant, String what) {
        if (!holds) {
            throw violated(invariant, what);
        }
    }

    /** As {@link #expect(boolean, Invariant, String)}, for a custom rule. */
    public void expect(boolean holds, String invariant, String what) {
        if (!holds) {
            throw violated(invariant, what);
        }
    }

    /** Sets the listener for the end of any host's process. */
    void onHostLost(Runnable listener) {
        onHostLost = listener;
    }

    void hostLost() {
        if (onHostLost != null) {
            onHostLost.run();
        }
    }

    /** Runs the simulation for this long. */
    public void runFor(long ns) {
        long untilNs = nowNs + ns;
        while (nowNs < untilNs && step()) {
            // every step is an event
        }
    }

    /** The number of calls of {@link #step} that have begun an event. */
    long steps() {
        return steps;
    }

    Coroutines coroutines() {
        return coroutines;
    }

    /** Frees the threads of slow disks and state machines. Call it once the run is over, and not within an event. */
    public void end() {
        coroutines.close();
    }

    /** Runs the next event; false if there is none. */
    public boolean step() {
        SimEvent next = queue.poll();
        if (next == null) {
            return false;
        }
        nowNs = next.atNs;
        steps++;
        next.happen();
        if (violation != null) {
            throw violation;
        }
        return true;
    }
}
