package io.flotilla.sim;

import io.flotilla.sim.work.MachineCall;
import io.flotilla.sim.work.MachineDisk;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.ObjLongConsumer;

/**
 * The disks of one host's state machines, which outlive its processes, and their pending faults.
 *
 * @hidden
 */
@SuppressWarnings("InvalidBlockTag") // Error Prone does not know the standard tag @hidden
public final class HostMachines {
    private final BooleanSupplier full;
    /** Receives the group of a failure, and the delay until the process restarts. */
    private final ObjLongConsumer<Long> onFailure;

    private final Map<Long, MachineDisk> disks = new TreeMap<>();
    /** Groups whose state machine throws at its next update, with the delay until the process restarts. */
    private final Map<Long, Long> failing = new TreeMap<>();
    /** As {@link #failing}, at its next sync. */
    private final Map<Long, Long> failingSyncs = new TreeMap<>();
    /** Actions that run at the start of a state machine call. */
    private final Map<Due, Runnable> due = new HashMap<>();

    /** Groups whose state machine is running such an action. */
    private final Set<Long> busy = new TreeSet<>();

    private long failures;
    /** Groups that have lost data on the state machine's or the log's disk, so that the two may not match. */
    private final Set<Long> torn = new TreeSet<>();
    /** Groups whose state machine has entries that the log has lost. */
    private final Set<Long> ahead = new TreeSet<>();

    /** Groups whose state machine has failed to open, until {@link #mayBeRefused} is asked. */
    private final Set<Long> unopened = new TreeSet<>();

    private record Due(MachineCall call, long group) {}

    HostMachines(BooleanSupplier full, ObjLongConsumer<Long> onFailure) {
        this.full = full;
        this.onFailure = onFailure;
    }

    /** The disk of a group's state machine. */
    public MachineDisk disk(long group) {
        return disks.computeIfAbsent(group, g -> new MachineDisk(full, () -> take(failingSyncs, group)));
    }

    /** The total number of syncs. */
    public long syncs() {
        return disks.values().stream().mapToLong(MachineDisk::syncs).sum();
    }

    /** Makes the next update of a group's state machine throw. The process restarts {@code restartNs} later. */
    public void failNextUpdate(long group, long restartNs) {
        failing.put(group, restartNs);
    }

    /** Makes the next sync of a group's state machine fail. The process restarts {@code restartNs} later. */
    public void failNextSync(long group, long restartNs) {
        failingSyncs.put(group, restartNs);
    }

    /** Runs an action at the start of the next such call of a group's state machine. It may let time pass, or throw. */
    public void beforeNext(MachineCall call, long group, Runnable what) {
        due.put(new Due(call, group), what);
    }

    /** Runs the pending faults for a call. The state machine throws whatever this throws. */
    void before(MachineCall call, long group) {
        boolean fails = call == MachineCall.UPDATE && take(failing, group);
        Runnable first = due.remove(new Due(call, group));
        if (first != null) {
            busy.add(group);
            try {
                first.run();
            } finally {
                busy.remove(group);
            }
        }
        if (fails) {
            fail(call);
        }
    }

    /** Whether a call of the group's state machine is in progress, so that it cannot be closed. */
    boolean isBusy(long group) {
        return busy.contains(group);
    }

    /** Whether a call of any state machine is in progress. */
    boolean anyIsBusy() {
        return !busy.isEmpty();
    }

    /** Makes the next such call of a group's state machine throw. */
    public void failNext(MachineCall call, long group) {
        beforeNext(call, group, () -> {
            if (call == MachineCall.OPEN) {
                unopened.add(group);
            }
            fail(call);
        });
    }

    /** Alternates between an exception and an error, because a state machine may throw either. */
    private void fail(MachineCall call) {
        String message = "this machine was told to fail: " + call;
        failures++;
        if (failures % 2 == 0) {
            throw new IllegalStateException(message);
        }
        throw new StackOverflowError(message);
    }

    private boolean take(Map<Long, Long> of, long group) {
        Long restartNs = of.remove(group);
        if (restartNs != null) {
            onFailure.accept(group, restartNs);
        }
        return restartNs != null;
    }

    /** Cancels all pending faults. */
    public void calm() {
        due.clear();
        failing.clear();
        failingSyncs.clear();
    }

    /** Simulates a power failure. */
    void crash(SeededNumbers numbers) {
        disks.values().forEach(disk -> disk.crash(numbers));
    }

    /** Their process has ended. */
    void release(SeededNumbers numbers) {
        disks.values().forEach(disk -> disk.release(numbers));
    }

    /** Truncates a state machine's disk to the oldest {@code keptPercent} percent of its records. */
    void lose(long group, long keptPercent) {
        torn.add(group);
        if (keptPercent == 0) {
            disks.remove(group); // a holder of the old disk no longer affects this host
        } else {
            disk(group).keep(keptPercent);
        }
    }

    /** Deletes all disks. */
    void wipe() {
        disks.clear();
    }

    /** The logs were wiped, but the state machines' disks were kept. */
    void onLogsWiped() {
        disks.forEach((group, disk) -> {
            if (!disk.entries().isEmpty() || disk.storesElsewhere()) {
                torn.add(group);
                ahead.add(group);
            }
        });
    }

    /**
     * Whether a start may be refused: the state machine and the log may not match, or the state machine has just
     * failed to open.
     */
    boolean mayBeRefused(long group) {
        boolean refused = unopened.remove(group);
        return refused || torn.contains(group);
    }

    /** Whether a start must be refused, because the state machine is ahead of its log. */
    boolean isAhead(long group) {
        return ahead.contains(group) && disk(group).holdsSynced();
    }
}
