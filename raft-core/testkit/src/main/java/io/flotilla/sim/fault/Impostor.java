package io.flotilla.sim.fault;

import io.flotilla.codec.FrameType;
import io.flotilla.codec.FrameWriter;
import io.flotilla.codec.HostRequest;
import io.flotilla.model.internal.Message;
import io.flotilla.model.internal.Message.ReplicateAck;
import io.flotilla.model.internal.Message.VoteResponse;
import io.flotilla.sim.Setting;
import io.flotilla.sim.Shape;
import io.flotilla.sim.SimHost;
import io.flotilla.sim.World;
import io.flotilla.sim.check.ReplicaFacts;
import io.flotilla.spi.FrameParts;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * For a while, a host forges votes and acknowledgements from all other replicas of a group. For its own replica, it
 * uses another incarnation of the group. It also proposes to that incarnation, and answers requests that were sent to
 * others. All of it must be ignored.
 */
final class Impostor implements FaultKind {
    private static final long BETWEEN_NS = 5 * Faults.MS;
    private static final int TIMEOUT_MS = 1000;
    private static final byte[] COMMAND = "of nobody".getBytes(StandardCharsets.UTF_8);

    @Override
    public String name() {
        return "impostor";
    }

    @Override
    public List<Parameter> parameters() {
        return List.of(
                Parameter.host("from-host"), Parameter.host("to-host"), Parameter.group(), Parameter.ms(10, 500));
    }

    @Override
    public boolean isPossibleIn(Shape shape) {
        return shape.get(Setting.HOSTS) > 1;
    }

    @Override
    public boolean inject(World world, long[] numbers) {
        long untilNs = world.nowNs() + numbers[3] * Faults.MS;
        if (numbers[0] != numbers[1]) {
            world.network().link(numbers[0], numbers[1]).forgeAnswers(untilNs);
        }
        speak(world, numbers, untilNs);
        return numbers[0] != numbers[1] && world.host(numbers[1]).replicaOf(numbers[2]) != 0;
    }

    private static void speak(World world, long[] numbers, long untilNs) {
        SimHost from = world.host(numbers[0]);
        long group = numbers[2];
        long to = world.host(numbers[1]).replicaOf(group);
        if (to == 0 || world.nowNs() > untilNs) {
            return;
        }
        long uid = world.facts().group(group).groupUid();
        for (SimHost host : world.hosts()) {
            long replica = host.replicaOf(group);
            if (replica != 0 && replica != to) {
                lie(world, numbers, host == from ? ~uid : uid, replica, to);
            }
        }
        propose(world, numbers, ~uid);
        world.after(BETWEEN_NS, () -> speak(world, numbers, untilNs));
    }

    private static void lie(World world, long[] numbers, long uid, long replica, long to) {
        long group = numbers[2];
        ReplicaFacts target = world.facts().group(group).replica(to);
        send(world, numbers, new VoteResponse(group, uid, replica, to, target.stoodTerm(), true));
        send(
                world,
                numbers,
                new ReplicateAck(
                        group, uid, replica, to, target.ledTerm(), target.disk().last()));
    }

    /** Sends a proposal that no client made, for another incarnation of the group. */
    private static void propose(World world, long[] numbers, long uid) {
        FrameWriter writer = new FrameWriter();
        writer.begin(FrameType.REQUEST);
        writer.add(new HostRequest.Propose(world.events(), numbers[2], uid, TIMEOUT_MS, COMMAND));
        send(world, numbers, writer);
    }

    private static void send(World world, long[] numbers, Message message) {
        FrameWriter writer = new FrameWriter();
        writer.begin(FrameWriter.typeOf(message));
        writer.add(message);
        send(world, numbers, writer);
    }

    private static void send(World world, long[] numbers, FrameWriter writer) {
        FrameParts frame = new FrameParts();
        writer.finish(frame);
        world.network().forge(numbers[0], numbers[1], frame);
    }
}
