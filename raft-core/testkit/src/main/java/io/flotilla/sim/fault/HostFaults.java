package io.flotilla.sim.fault;

import io.flotilla.sim.Setting;
import io.flotilla.sim.Shape;
import io.flotilla.sim.SimHost;
import io.flotilla.sim.SimStore;
import io.flotilla.sim.World;
import io.flotilla.testkit.InMemoryDisk.FailedSave;

/** Faults of one host: its threads, clock, links, disks and state machines. */
final class HostFaults {
    /** Pauses a process. Clocks keep running. */
    static final SimpleFault PAUSE = SimpleFault.host(
            "pause",
            (world, host, own) -> {
                host.pause(own[0] * Faults.MS);
                return host.isUp();
            },
            Parameter.ms(1, 3000));

    /** Starves a host's threads of CPU for a while. */
    static final SimpleFault SLOW = SimpleFault.host(
            "slow",
            (world, host, own) -> {
                host.slow(own[0], own[1] * Faults.MS);
                return host.isUp();
            },
            new Parameter("factor", 2, 20),
            Parameter.ms(10, 2000));

    /** Sets a host's clock drift to {@code ppm} minus 50,000 parts per million. */
    static final SimpleFault CLOCK_RATE = SimpleFault.host(
            "clock-rate",
            (world, host, own) -> {
                host.setClockRate(own[0] - 50_000);
                return host.isUp();
            },
            new Parameter("ppm", 0, 100_000));

    /** Isolates one host. */
    static final SimpleFault ISOLATE = SimpleFault.host(
                    "isolate",
                    (world, host, own) -> {
                        world.network().split(1L << host.index(), world.nowNs() + own[0] * Faults.MS);
                        return true;
                    },
                    Parameter.ms(10, 3000))
            .in(SimpleFault::hasOthers);

    /** Cuts a host's outbound links. */
    static final SimpleFault MUTE = SimpleFault.host(
                    "mute",
                    (world, host, own) -> {
                        for (SimHost to : world.hosts()) {
                            cut(world, host, to, own[0]);
                        }
                        return true;
                    },
                    Parameter.ms(10, 3000))
            .in(SimpleFault::hasOthers);

    /** Cuts a host's inbound links. */
    static final SimpleFault DEAF = SimpleFault.host(
                    "deaf",
                    (world, host, own) -> {
                        for (SimHost from : world.hosts()) {
                            cut(world, from, host, own[0]);
                        }
                        return true;
                    },
                    Parameter.ms(10, 3000))
            .in(SimpleFault::hasOthers);

    /** Stalls a disk's writes for a while. */
    static final SimpleFault STALL = SimpleFault.host(
            "stall",
            (world, host, own) -> {
                host.disk().stall(world.nowNs() + own[0] * Faults.MS);
                return host.isUp();
            },
            Parameter.ms(1, 3000));

    /** Hangs a disk for longer than any timeout, then restarts the process. */
    static final SimpleFault HANG = SimpleFault.host("hang", HostFaults::hang, Parameter.ms(3000, 30_000));

    /** A disk is full for a while. */
    static final SimpleFault FULL = SimpleFault.host(
            "full",
            (world, host, own) -> {
                host.setFull(true);
                world.after(own[0] * Faults.MS, () -> host.setFull(false));
                return host.isUp();
            },
            Parameter.ms(10, 3000));

    /** Fails the log's next fsync, and later restarts the process. The data is lost, unless {@code written} is 1. */
    static final SimpleFault SYNC_FAILS = SimpleFault.host(
            "sync-fails",
            (world, host, own) -> {
                host.disk().failNextSave(own[0] == 1 ? FailedSave.WRITTEN : FailedSave.LOST, own[1] * Faults.MS);
                return true;
            },
            new Parameter("written", 0, 1),
            Parameter.ms(10, 3000));

    /** Flips a bit in log reads, and later restarts the process. The replica must report the corruption and stop. */
    static final SimpleFault FLIP_READ = SimpleFault.host(
            "flip-read",
            (world, host, own) -> {
                host.disk().flipReads((int) own[0], own[1] * Faults.MS);
                return true;
            },
            new Parameter("reads", 1, 2),
            Parameter.ms(10, 3000));

    /**
     * Crashes a host, and flips a bit in a metadata record at its next start. That start must fail, and is then
     * retried.
     */
    static final SimpleFault FLIP_RECORD = SimpleFault.host(
            "flip-record",
            (world, host, own) -> {
                host.crash();
                host.disk().flipRecord();
                world.after(own[0] * Faults.MS, host::start);
                return true;
            },
            Parameter.ms(1, 1000));

    /**
     * Restarts a host with one replica's log hidden. That replica may have voted, so it must be treated as damaged,
     * not new, and must not start. A later restart restores the log.
     */
    static final SimpleFault HIDE_LOG = SimpleFault.host(
            "hide-log",
            (world, host, own) -> {
                host.crash();
                host.disk().hideLog(own[0], own[1] * Faults.MS);
                host.start();
                return host.disk().hidesLog(own[0]);
            },
            Parameter.group(),
            Parameter.ms(10, 1000));

    /**
     * Wipes a host's log, and optionally its state machines, and restarts it. Only if every group can tolerate the
     * permanent loss.
     */
    static final SimpleFault WIPE = SimpleFault.host(
            "wipe",
            (world, host, own) -> world.canLose(host) && wipe(world, host, own[1] == 1, own[0]),
            Parameter.ms(1, 1000),
            new Parameter("keep-machines", 0, 1));

    /**
     * Rolls a host's disks back, once all its peers have persisted a later position of its store: otherwise they could
     * not detect it. Not used with membership changes, because a new member has persisted none.
     */
    static final SimpleFault ROLL_BACK = SimpleFault.host(
                    "roll-back",
                    (world, host, own) -> {
                        if (!host.isUp()) {
                            return false;
                        }
                        SimStore.Copy copy = host.disk().copy();
                        long life = host.life();
                        int calms = host.disk().calms();
                        world.after(own[0] * Faults.MS, () -> {
                            if (host.life() == life
                                    && host.disk().calms() == calms
                                    && host.isUp()
                                    && world.canLose(host)
                                    && world.allKnowMore(host, copy)) {
                                host.rollBack(copy);
                                world.after(own[1] * Faults.MS, host::start);
                            }
                        });
                        return true;
                    },
                    Parameter.ms(1500, 6000),
                    new Parameter("down-ms", 1, 1000))
            .in(shape -> !shape.changesMembers() && shape.get(Setting.HOSTS) > 1);

    /**
     * As {@link #WIPE}, but also during bootstrap. A replica that has lost a vote or an acknowledged entry must not
     * become active again.
     */
    static final SimpleFault WIPE_FOUNDER = SimpleFault.host(
                    "wipe-founder", (world, host, own) -> wipe(world, host, false, own[0]), Parameter.ms(1, 300))
            .in(shape -> shape.is(Setting.FOUNDING));

    /**
     * Makes a state machine's next update throw. Its replica is quarantined until the process is restarted and the
     * operator resumes it.
     */
    static final SimpleFault MACHINE_THROWS = SimpleFault.host(
            "machine-throws",
            (world, host, own) -> {
                host.machines().failNextUpdate(own[0], own[1] * Faults.MS);
                return host.replicaOf(own[0]) != 0;
            },
            Parameter.group(),
            Parameter.ms(10, 3000));

    /**
     * Fails a state machine's next sync. Its unsynced writes are lost with the process, so a later successful sync
     * must not be trusted. Its replica is quarantined until the process is restarted and the operator resumes it.
     */
    static final SimpleFault MACHINE_SYNC_FAILS = SimpleFault.host(
                    "machine-sync-fails",
                    (world, host, own) -> {
                        host.machines().failNextSync(own[0], own[1] * Faults.MS);
                        return host.replicaOf(own[0]) != 0;
                    },
                    Parameter.group(),
                    Parameter.ms(10, 3000))
            .in(HostFaults::hasMachinesOnDisk);

    /**
     * Deletes all or the newest data of an on-disk state machine, and restarts the process. The replica must rebuild
     * it from the log, or refuse to start if that is compacted. Only if every group can tolerate the permanent loss.
     */
    static final SimpleFault LOSE_MACHINE = SimpleFault.host(
                    "lose-machine",
                    HostFaults::loseMachine,
                    Parameter.group(),
                    Parameter.ms(1, 1000),
                    new Parameter("kept-percent", 0, 90))
            .in(HostFaults::hasMachinesOnDisk);

    private HostFaults() {}

    private static boolean hasMachinesOnDisk(Shape shape) {
        return shape.get(Setting.MACHINE) == Setting.ON_DISK;
    }

    private static void cut(World world, SimHost from, SimHost to, long ms) {
        world.network().link(from.number(), to.number()).cut(world.nowNs() + ms * Faults.MS);
    }

    private static boolean hang(World world, SimHost host, long[] own) {
        long life = host.life();
        host.disk().hang(world.nowNs() + own[0] * Faults.MS);
        world.after(own[0] * Faults.MS, () -> {
            if (host.isUp() && host.life() == life) {
                host.crash();
                host.start();
            }
        });
        return host.isUp();
    }

    private static boolean wipe(World world, SimHost host, boolean keepMachines, long ms) {
        host.wipe(keepMachines);
        world.after(ms * Faults.MS, host::start);
        return true;
    }

    private static boolean loseMachine(World world, SimHost host, long[] own) {
        if (host.replicaOf(own[0]) == 0 || !world.canLose(host)) {
            return false;
        }
        host.loseMachine(own[0], own[2]);
        world.after(own[1] * Faults.MS, host::start);
        return true;
    }
}
