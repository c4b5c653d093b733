package io.flotilla.schedules;

import io.flotilla.model.internal.Message;
import io.flotilla.model.internal.Message.ReplicateAck;
import io.flotilla.model.internal.Message.TimeoutNow;
import io.flotilla.raft.RoleKind;
import io.flotilla.testkit.SeededRandom;
import java.lang.reflect.RecordComponent;

/** Makes messages that no replica of the group sent, out of those that one did: nothing must come of them. */
final class Forger {
    private final SeededRandom random;
    /** No replica has an id from here on. */
    private final long firstStranger;

    Forger(SeededRandom random, int members) {
        this.random = random;
        firstStranger = members + 1L;
    }

    /** Gives one of {@code nodes} something that names its sender, receiver, group or incarnation wrongly. */
    void forge(Message message, ProtocolNode[] nodes) {
        ProtocolNode receiver = nodes[(int) message.to() - 1];
        ProtocolNode other = nodes[random.nextInt(nodes.length)];
        switch (random.nextInt(5)) {
            case 0 ->
                receiver.ignore(copy(message, message.groupId(), message.groupUid() ^ 1, message.from(), message.to()));
            case 1 ->
                receiver.ignore(copy(message, message.groupId() + 1, message.groupUid(), message.from(), message.to()));
            case 2 -> {
                // A replica without a leader accepts messages from non-members, which may have joined while it was
                // down.
                if (receiver.raft().role() == RoleKind.LEADER
                        && receiver.config().checkQuorum()) {
                    long stranger = random.chance(50) ? 0 : firstStranger + random.nextInt(3);
                    receiver.ignore(copy(message, message.groupId(), message.groupUid(), stranger, message.to()));
                }
            }
            case 3 -> receiver.ignore(copy(message, message.groupId(), message.groupUid(), message.to(), message.to()));
            default -> {
                if (other != receiver) {
                    other.ignore(message);
                }
            }
        }
    }

    /** Gives a node an invalid message from a member. The other checks judge the consequences. */
    void mislead(ProtocolNode node, ProtocolNode from) {
        if (node == from) {
            return;
        }
        long term = node.raft().term();
        if (node.raft().role() == RoleKind.LEADER) {
            // An index that was never sent, or one that was acknowledged in an earlier term and may have been replaced
            // since.
            boolean earlier = random.chance(50);
            long index = node.raft().lastIndex() + (earlier ? 0 : 1 + random.nextInt(3));
            node.step(new ReplicateAck(
                    node.config().key().groupId(),
                    node.config().groupUid(),
                    from.id(),
                    node.id(),
                    earlier ? term - 1 : term,
                    index));
        } else if (node.raft().leaderId() != from.id()) {
            node.step(new TimeoutNow(
                    node.config().key().groupId(), node.config().groupUid(), from.id(), node.id(), term));
        }
    }

    /** The same message from another sender, for another receiver, or of another group. */
    static Message copy(Message message, long group, long uid, long from, long to) {
        RecordComponent[] components = message.getClass().getRecordComponents();
        Class<?>[] types = new Class<?>[components.length];
        Object[] values = new Object[components.length];
        try {
            for (int i = 0; i < components.length; i++) {
                types[i] = components[i].getType();
                values[i] = switch (components[i].getName()) {
                    case "groupId" -> group;
                    case "groupUid" -> uid;
                    case "from" -> from;
                    case "to" -> to;
                    default -> components[i].getAccessor().invoke(message);
                };
            }
            return message.getClass().getDeclaredConstructor(types).newInstance(values);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("a message is a public record: " + message, e);
        }
    }
}
