package io.flotilla.sim.check;

import io.flotilla.sim.SimHost;
import io.flotilla.sim.World;
import io.flotilla.sim.work.Operation;
import org.agrona.collections.Long2LongHashMap;

/**
 * {@link Invariant#NO_PHANTOMS} and {@link Invariant#ISOLATION}: every committed command was proposed by a client.
 * Only the host that received a proposal forwards it, so it makes one hop.
 */
final class CommandsWereProposed implements Checker.OnCall, Checker.OnForward, Checker.OnCommit {
    private static final long NOBODY = 0;

    /** By command, the host that received it. */
    private final Long2LongHashMap hosts = new Long2LongHashMap(NOBODY);
    /** By session command: one bit for each host that was asked to repeat it. */
    private final Long2LongHashMap repeats = new Long2LongHashMap(NOBODY);

    @Override
    public void onCall(World world, GroupFacts group, Operation operation) {
        if (operation.isRepeat()) {
            repeats.put(operation.command(), repeats.get(operation.command()) | (1L << operation.host()));
        } else if (operation.kind() == Operation.Kind.PROPOSE) {
            hosts.put(operation.command(), operation.host());
        }
    }

    @Override
    public void onForward(World world, SimHost host, GroupFacts group, long command) {
        long asked = hosts.get(command);
        if (asked != host.number() && (repeats.get(command) & (1L << host.number())) == 0) {
            throw world.violated(
                    Invariant.ISOLATION,
                    host + " forwards a proposal to " + group + ", for which "
                            + (asked == NOBODY ? "nobody" : "h" + asked) + " was asked");
        }
    }

    @Override
    public void onCommit(World world, GroupFacts group, ReplicaFacts reporter, long index, long term, Chain source) {
        for (long i = group.committed.last() + 1; i <= index; i++) {
            if (source.command(i) != 0 && hosts.get(source.command(i)) == NOBODY) {
                throw world.violated(Invariant.NO_PHANTOMS, group + ": nobody asked for what is committed at " + i);
            }
        }
    }
}
