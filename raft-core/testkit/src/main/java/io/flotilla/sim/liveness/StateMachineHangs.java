package io.flotilla.sim.liveness;

import io.flotilla.ProblemKind;
import io.flotilla.sim.Setting;
import io.flotilla.sim.Shape;
import io.flotilla.sim.SimHost;
import io.flotilla.sim.World;
import io.flotilla.sim.check.Invariant;
import io.flotilla.sim.work.MachineCall;
import io.flotilla.sim.work.Operation;
import java.util.ArrayList;
import java.util.List;

/**
 * A slow update or lookup delays only its own group's callers, and only until their deadlines. Other groups are
 * served. A stop of the replica completes once the state machine has returned and is closed.
 */
final class StateMachineHangs implements LivenessScenario {
    /** The time by which its thread is certainly replaced. The engine checks for stuck calls every second. */
    static final long REPLACED_NS = 2 * 1_000_000L * Shape.STUCK_MS;

    @Override
    public void run(World world, Liveness phase) {
        long group = phase.anyGroup();
        SimHost host = phase.leaderOf(group);
        if (host == null || world.shape().is(Setting.APPLY_WITH_STEP)) {
            return; // state machines that run on a step worker must not block
        }
        MachineCall call = world.numbers().chance(50) ? MachineCall.UPDATE : MachineCall.LOOKUP;
        host.machines().beforeNext(call, group, () -> hang(world, phase, host, group));
        List<Operation> asked = new ArrayList<>();
        if (call == MachineCall.UPDATE) {
            phase.ask(group, host, REPLACED_NS + phase.soonNs() / 2, asked);
        } else {
            phase.readOnce(group, host, asked);
        }
        phase.await(asked);
        phase.converge();
        world.expect(
                !phase.nodeOf(host).info(group).has(ProblemKind.STUCK),
                Invariant.BOUNDED,
                host + " says that the machine of group " + group + " hangs, which has returned");
        if (world.numbers().chance(50)) {
            host.close(); // checks that the replaced threads have ended too
            host.start();
            phase.converge();
        }
    }

    private static void hang(World world, Liveness phase, SimHost host, long group) {
        world.runFor(REPLACED_NS);
        List<Operation> others = new ArrayList<>();
        host.groups().stream()
                .filter(other -> other != group)
                .forEach(other -> phase.ask(other, host, phase.soonNs(), others));
        long notifyNs = world.overdueNs(0);
        List<Operation> waiting = new ArrayList<>();
        phase.ask(group, host, phase.soonNs() / 2, waiting);
        world.runFor(notifyNs + 2 * phase.responseTimeNs());
        if (world.numbers().chance(50)) {
            var unused = phase.nodeOf(host).groups().stopReplica(group).thenRun(() -> {
                host.mustBeClosed(group, "was stopped");
                world.after(0, () -> host.startReplica(group));
            });
            world.runFor(notifyNs);
            waiting.forEach(operation -> world.expect(
                    !operation.isOpen() || !operation.isRead(),
                    Invariant.CALLS_END,
                    operation + " at " + host + " waits although its replica was stopped"));
        }
        world.runFor(phase.soonNs());
        others.forEach(operation -> world.expect(
                operation.isRead() ? operation.succeeded() || !phase.isSteady() : !operation.isOpen(),
                Invariant.LIVENESS,
                operation + " of group " + operation.group() + " at " + host + " waits while the machine of group "
                        + group + " hangs"));
    }
}
