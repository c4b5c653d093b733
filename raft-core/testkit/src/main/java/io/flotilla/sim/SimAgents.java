package io.flotilla.sim;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.engine.runtime.InternalLimits;
import io.flotilla.sim.check.Invariant;
import io.flotilla.spi.AgentRunner;
import io.flotilla.spi.EngineAgent;
import io.flotilla.spi.LogDb;
import io.flotilla.statemachine.managed.ManagedStateMachine;
import io.flotilla.statemachine.managed.ManagedStorage;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Runs the agents of one process on the simulation's thread. An agent runs some time after it is woken, which models
 * thread wake-up, fsync and user code. Agents are never polled.
 */
final class SimAgents implements AgentRunner, InternalLimits.Source {
    /** Iterations without work or elapsed time before an agent counts as spinning. */
    private static final int MAX_SPINS = 100;

    private static final long LATE_NS = 100_000_000;

    private final World world;
    private final SimHost host;
    private final List<SimAgent> agents = new ArrayList<>();
    private boolean dead;
    /** The agent that runs as a coroutine, and the step of the world in which it got its turn. */
    private @Nullable SimAgent current;

    private long currentAtStep;
    private long lateNs = -1;
    private List<String> hanging = List.of();

    /** The postponed iterations of hung agents. */
    private final List<Iteration> held = new ArrayList<>();

    private final InternalLimits limits;

    private final List<ManagedStorage> directories = new ArrayList<>();

    SimAgents(World world, SimHost host) {
        this(world, host, InternalLimits.PRODUCTION);
    }

    SimAgents(World world, SimHost host, InternalLimits limits) {
        this.limits = world.shape().is(Setting.DEFERRAL) ? limits.withDeferral(InternalLimits.Deferral.ALWAYS) : limits;
        this.world = world;
        this.host = host;
    }

    @Override
    public InternalLimits internalLimits() {
        return limits;
    }

    @Override
    public ManagedStateMachine wrap(ManagedStateMachine machine) {
        ManagedStorage storage = ManagedStorage.of(machine);
        if (storage != null) {
            directories.removeIf(ManagedStorage::isClosed);
            directories.add(storage);
        }
        return SlowStateMachine.isNeeded(world.shape())
                ? new SlowStateMachine(machine, world.shape(), this::block)
                : machine;
    }

    @Override
    public LogDb wrap(LogDb store) {
        Bandwidth disk = new Bandwidth(world.shape().get(Setting.DISK_KB_PER_S) * 1000);
        return SlowLogDb.isNeeded(world.shape()) ? new SlowLogDb(store, world, disk, this::block) : store;
    }

    /** Blocks the calling agent for this long in virtual time. Other callers, such as a test, are not delayed. */
    void block(long ns) {
        SimAgent agent = current;
        // If an event has run since the agent got its turn, the caller may be that event.
        if (ns > 0 && agent != null && currentAtStep == world.steps()) {
            agent.block(ns);
        }
    }

    @Override
    public Running start(EngineAgent agent, FailureListener onFailure) {
        SimAgent started = new SimAgent(agent, onFailure);
        agents.add(started);
        agent.onStart();
        started.wake();
        return started;
    }

    /** Runs the whole simulation while it waits. Call it between events, never within one. */
    @Override
    public boolean await(CompletableFuture<?> future, long timeoutMs) {
        long untilNs = world.nowNs() + timeoutMs * 1_000_000;
        boolean wasAlive = !dead;
        while (!future.isDone() && world.nowNs() < untilNs && world.step()) {
            if (wasAlive && dead && world.isScripted()) {
                throw new FlotillaException.Stopped(Outcome.UNKNOWN, host + " crashed during a blocking call");
            }
        }
        return future.isDone();
    }

    /** How long the log writer has had unfinished work; 0 if it has none. */
    long storeOwesNs() {
        long owed = 0;
        for (SimAgent agent : agents) {
            if (agent.pace == Pace.DISK && agent.hasWork) {
                owed = Math.max(owed, world.nowNs() - agent.hasWorkSinceNs);
            }
            if (agent.pace == Pace.DISK && agent.blocked) {
                owed = Math.max(owed, world.nowNs() - agent.blockedSinceNs);
            }
        }
        return owed;
    }

    /** When the log writer last ran after a long delay; negative if it never did. */
    long storeWasLateNs() {
        return lateNs;
    }

    /** Whether every agent was stopped. */
    boolean isEnded() {
        return agents.stream().allMatch(agent -> agent.stopped);
    }

    /** Stops running all agents. */
    void crash() {
        dead = true;
    }

    /**
     * After a crash, frees what the end of a process would free for state machines in directories, such as file locks.
     */
    void abandonDirectories() {
        for (ManagedStorage machine : directories) {
            try {
                machine.abandon();
            } catch (Exception e) {
                // its disk may have crashed too
            }
        }
        directories.clear();
    }

    /** Hangs the agents of these roles, as if a call did not return. Pass none to resume all. */
    void hang(String... roleNames) {
        hanging = List.of(roleNames);
        held.forEach(turn -> world.at(world.nowNs(), turn));
        held.clear();
    }

    /** Lets the log writer finish its pending writes, although their completion is never reported. */
    void finishWrites() {
        for (SimAgent agent : agents) {
            if (agent.pace == Pace.DISK && agent.woken && !agent.blocked) {
                agent.runIteration(false);
            }
        }
    }

    /** The resource that delays an agent's iterations. */
    private enum Pace {
        CPU,
        DISK;

        static Pace of(String role) {
            return role.startsWith("log") ? DISK : CPU;
        }
    }

    /** An agent and when it runs next. */
    private final class SimAgent implements Running {
        private final EngineAgent agent;
        private final FailureListener onFailure;
        private final Pace pace;
        private boolean woken;
        /**
         * Whether it was woken since its last iteration, and so has work. After an iteration with work, it runs again
         * by itself.
         */
        private boolean hasWork;

        private long hasWorkSinceNs;
        private boolean stopped;
        /** Whether an iteration is in progress. Other events run while its user code takes time. */
        private boolean running;

        private @Nullable Iteration next;
        private int spins;

        /** Whether its calls take virtual time, so that its iterations run as coroutines. */
        private final boolean mayBlock;

        private Coroutines.@Nullable Coroutine coroutine;
        private boolean blocked;
        private long blockedSinceNs;

        SimAgent(EngineAgent agent, FailureListener onFailure) {
            this.agent = agent;
            this.onFailure = onFailure;
            this.pace = Pace.of(agent.roleName());
            this.mayBlock = pace == Pace.DISK
                    ? SlowLogDb.isNeeded(world.shape())
                    : SlowStateMachine.isNeeded(world.shape())
                            && agent.roleName().matches("(apply|read|cleanup|snapshot|recovery|transfer)-.*");
        }

        void startIteration(boolean timer) {
            if (!mayBlock) {
                runIteration(timer);
                return;
            }
            takeTurn(() -> world.coroutines().start(started -> {
                coroutine = started;
                runIteration(timer);
            }));
        }

        private void takeTurn(Runnable run) {
            current = this;
            currentAtStep = world.steps();
            try {
                run.run();
            } finally {
                current = null;
            }
        }

        void block(long ns) {
            Coroutines.Coroutine own = Objects.requireNonNull(coroutine);
            blocked = true;
            blockedSinceNs = world.nowNs();
            world.after(ns, () -> unblock(own));
            own.suspend();
        }

        /** The call of a crashed process never returns. */
        private void unblock(Coroutines.Coroutine own) {
            if (host.pausedUntilNs() > world.nowNs()) {
                world.after(host.pausedUntilNs() - world.nowNs(), () -> unblock(own));
            } else if (!dead) {
                blocked = false;
                takeTurn(own::resume);
            }
        }

        @Override
        public boolean isBlocked() {
            return blocked;
        }

        @Override
        public void wake() {
            if (!hasWork) {
                hasWork = true;
                hasWorkSinceNs = world.nowNs();
            }
            scheduleIteration();
        }

        private void scheduleIteration() {
            if (!woken) {
                woken = true;
                long delayNs = pace == Pace.DISK ? host.diskDelayNs() : host.cpuDelayNs();
                schedule(world.nowNs() + delayNs, false);
            }
        }

        private void schedule(long atNs, boolean timer) {
            Iteration turn = new Iteration(this, timer);
            next = turn;
            world.at(atNs, turn);
        }

        void runIteration(boolean timer) {
            woken = false;
            if (pace == Pace.DISK && hasWork && world.nowNs() - hasWorkSinceNs > LATE_NS) {
                lateNs = world.nowNs();
            }
            hasWork = false;
            running = true;
            int work;
            try {
                work = agent.doWork();
            } catch (Coroutines.WorldEnded e) {
                return;
            } catch (Throwable e) { // like a real agent thread
                stopped = true;
                onFailure.onFailure(agent, e);
                if (!world.isScripted()) {
                    throw world.violated(Invariant.STAYS_UP, host + " agent " + agent.roleName() + " died", e);
                }
                return;
            } finally {
                running = false;
            }
            if (timer && work > 0) {
                world.count(World.TIMER, host.number());
            }
            boolean missed = woken && next == null;
            woken &= !missed;
            if (work > 0 || missed) {
                scheduleIteration();
            } else if (!woken) {
                sleep();
            }
        }

        private void sleep() {
            long deadline = agent.nextDeadlineNs();
            if (deadline == Long.MAX_VALUE) {
                return;
            }
            long atNs = host.clock().worldTimeOf(deadline);
            spins = atNs > world.nowNs() ? 0 : spins + 1;
            if (spins > MAX_SPINS) {
                throw world.violated(
                        Invariant.NO_VAIN_WORK,
                        host + " agent " + agent.roleName() + " spins: it wants to run, and does nothing");
            }
            schedule(atNs, true);
        }

        @Override
        public boolean stop(long timeoutMs) {
            stopped = true;
            long untilNs = world.nowNs() + timeoutMs * 1_000_000;
            while (blocked && !dead && world.nowNs() < untilNs) {
                world.step();
            }
            if (running) {
                return false;
            }
            agent.onClose();
            return true;
        }
    }

    /** One scheduled iteration of an agent. It is skipped if a newer one has replaced it. */
    private final class Iteration extends SimEvent {
        private final SimAgent agent;
        private final boolean timer;

        Iteration(SimAgent agent, boolean timer) {
            this.agent = agent;
            this.timer = timer;
        }

        @Override
        protected void happen() {
            if (dead || agent.stopped || agent.next != this) {
                return;
            }
            if (agent.running) {
                agent.next = null; // the agent runs again when its current iteration ends
                return;
            }
            if (hanging.contains(agent.agent.roleName())) {
                held.add(this);
                return;
            }
            if (host.pausedUntilNs() > world.nowNs()) {
                world.at(host.pausedUntilNs(), this);
                return;
            }
            agent.next = null;
            agent.startIteration(timer);
        }
    }
}
