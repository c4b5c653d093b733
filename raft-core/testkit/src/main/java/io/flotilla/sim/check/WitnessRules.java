package io.flotilla.sim.check;

import io.flotilla.codec.MessageScan;
import io.flotilla.model.EntryBlock;
import io.flotilla.model.LogStart;
import io.flotilla.model.internal.EntryCursor;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.sim.Violation;
import io.flotilla.sim.World;
import io.flotilla.sim.work.Operation;
import io.flotilla.snapshot.SnapshotReader;
import io.flotilla.testkit.SnapshotDisk;
import java.io.IOException;

/** {@link Invariant#WITNESS}: checks the writes, messages and answers of witnesses. */
final class WitnessRules
        implements Checker.BeforeAppend, Checker.OnBegin, Checker.OnSend, Checker.OnCommit, Checker.OnAnswer {
    @Override
    public void beforeAppend(World world, GroupFacts group, ReplicaFacts replica, EntryBlock block) {
        if (!replica.witness || block.kind() == EntryKind.MEMBERSHIP) {
            return;
        }
        EntryCursor entry = new EntryCursor();
        entry.wrap(block);
        while (entry.next()) {
            if (entry.payloadLength() > 0) {
                throw broken(world, group, replica, "stores the payload of entry " + entry.index());
            }
        }
    }

    @Override
    public void onBegin(World world, GroupFacts group, ReplicaFacts replica, LogStart start) {
        if (!replica.witness) {
            return;
        }
        world.facts().count(Coverage.WITNESS_INSTALL);
        SnapshotDisk disk = world.hosts().get(replica.host).disk().snapshots();
        for (String name : disk.names()) {
            try (var file = disk.file(name)) {
                if (name.startsWith(group.id + "-")
                        && new SnapshotReader(file).state().read() >= 0) {
                    throw broken(world, group, replica, "stores state in snapshot " + name);
                }
            } catch (IOException e) {
                throw world.violated(Invariant.WITNESS, "snapshot " + name + " cannot be read", e);
            }
        }
    }

    @Override
    public void onSend(World world, GroupFacts group, ReplicaFacts replica, MessageScan message) {
        if (replica.witness && (replica.stoodTerm != 0 || replica.ledTerm != 0)) {
            throw broken(world, group, replica, "is a candidate or leader in term " + message.term());
        }
    }

    @Override
    public void onCommit(World world, GroupFacts group, ReplicaFacts reporter, long index, long term, Chain source) {
        if (!group.members(source, index)
                .stayingAgree(id -> group.has(id, source, index) && !group.replica(id).witness)) {
            world.facts().count(Coverage.WITNESS_COMMIT);
        }
    }

    @Override
    public void onAnswer(World world, GroupFacts group, Operation operation) {
        if (operation.kind() != Operation.Kind.PROPOSE
                && world.shape().isWitness(group.id, (int) operation.host() - 1)) {
            world.expect(!operation.succeeded(), Invariant.WITNESS, group + ": a witness served " + operation);
            world.facts().count(Coverage.WITNESS_READ_REFUSED);
        }
    }

    private static Violation broken(World world, GroupFacts group, ReplicaFacts replica, String what) {
        return world.violated(Invariant.WITNESS, group + " witness " + replica.id + " " + what);
    }
}
