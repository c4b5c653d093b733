package io.flotilla.host.placement;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.GroupState;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The group registry, which is part of the metadata group's state.
 *
 * <p>Safety argument: an id is bootstrapped at most once. A record is never deleted, and its initial members never
 * change. They are named by store incarnation, and a store keeps a tombstone of each replica that it deletes, so no
 * member can start twice with an empty log. Groups from before the registry are recorded first: it accepts no creation
 * until every configured host has durably stopped bootstrapping groups itself and has reported the groups that it has
 * or had. A quorum repair can commit a record that the lost history had replaced with other members. So {@link
 * Creations} continues a creation from before a repair only if one of its members has started, which shows that the
 * record was committed before. So does a snapshot from before the repair. The first round after the repair decides,
 * without waiting for a host, so a later snapshot has an undecided record only if it is taken during that round.
 *
 * <p>A command is an operation code, an i64 argument and a body. The codes are negative, so that they differ from the
 * first byte of a configuration.
 */
final class RegistryState {
    /**
     * Adds a record, unless the id has one. The argument is the configuration version for which the hosts were chosen.
     */
    static final byte CREATE = -1;
    /** Moves a record to a later state. */
    static final byte ADVANCE = -2;
    /** Marks a group as destroyed, unless it has become active. */
    static final byte ABORT = -3;
    /** Records the groups that a host has reported, or is about to import. */
    static final byte ADD_EXISTING = -4;
    /** Records that all groups of a host are known. The argument is its store incarnation, and the body its id. */
    static final byte REGISTER_HOST = -5;
    /** Allows creations. */
    static final byte OPEN = -6;

    final TreeMap<Long, RegistryRecord> groups = new TreeMap<>();
    /** The store incarnations of the registered hosts. */
    final TreeMap<String, Long> stores = new TreeMap<>();

    boolean open;

    /** The terms of the creations in progress. Not part of a snapshot or a copy. */
    final TreeMap<Long, Long> creationTerms = new TreeMap<>();

    static byte[] command(byte operation, long argument, byte[] body) {
        return ByteBuffer.allocate(1 + Long.BYTES + body.length)
                .put(operation)
                .putLong(argument)
                .put(body)
                .array();
    }

    /** Applies a command, and returns the resulting record of its last group, if it names one. */
    List<RegistryRecord> apply(ByteBuffer command, long configVersion, long term) {
        byte operation = command.get();
        long argument = command.getLong();
        if (operation == REGISTER_HOST) {
            stores.put(UTF_8.decode(command).toString(), argument);
        }
        open |= operation == OPEN;
        List<RegistryRecord> result = List.of();
        for (RegistryRecord next : RegistryRecord.decode(command)) {
            RegistryRecord current = get(next.groupId());
            boolean absent = current.state() == GroupState.ABSENT;
            boolean allowed = switch (operation) {
                case CREATE -> absent && open && argument == configVersion && next.members() != null;
                case ADVANCE -> mayAdvance(current, next);
                case ABORT -> current.isUnfinished();
                case ADD_EXISTING -> absent || (next.state() == GroupState.DESTROYED && mayAdvance(current, next));
                default -> false;
            };
            if (allowed) {
                groups.put(next.groupId(), next);
                if (operation == CREATE) {
                    creationTerms.put(next.groupId(), term);
                } else {
                    creationTerms.remove(next.groupId());
                }
            }
            result = List.of(allowed ? next : current);
        }
        return result;
    }

    private static boolean mayAdvance(RegistryRecord current, RegistryRecord next) {
        return current.groupUid() == next.groupUid()
                && (current.isUnfinished() || next.state() == GroupState.DESTROYED);
    }

    RegistryRecord get(long groupId) {
        return groups.getOrDefault(groupId, RegistryRecord.absent(groupId));
    }

    Stream<RegistryRecord> inState(GroupState state) {
        return groups.values().stream().filter(record -> record.state() == state);
    }

    /**
     * Encodes up to {@code limit} records from that group id on. Only the first includes its members, which can be
     * large.
     */
    byte[] page(long firstGroup, int limit) {
        List<RegistryRecord> page = new ArrayList<>();
        for (RegistryRecord record : groups.tailMap(firstGroup).values()) {
            if (page.size() >= Math.min(limit, RegistryRecord.PAGE)) {
                break;
            }
            page.add(page.isEmpty() ? record : record.withState(record.state()));
        }
        return RegistryRecord.encode(page);
    }

    boolean isEmpty() {
        return !open && groups.isEmpty() && stores.isEmpty();
    }

    RegistryState copy() {
        RegistryState copy = new RegistryState();
        copy.groups.putAll(groups);
        copy.stores.putAll(stores);
        copy.open = open;
        return copy;
    }

    void write(DataOutputStream out) throws IOException {
        out.writeBoolean(open);
        out.writeInt(stores.size());
        for (Map.Entry<String, Long> store : stores.entrySet()) {
            out.writeUTF(store.getKey());
            out.writeLong(store.getValue());
        }
        out.write(RegistryRecord.encode(groups.values()));
    }

    static RegistryState read(DataInputStream in) throws IOException {
        RegistryState state = new RegistryState();
        state.open = in.readBoolean();
        for (int left = in.readInt(); left > 0; left--) {
            state.stores.put(in.readUTF(), in.readLong());
        }
        RegistryRecord.decode(ByteBuffer.wrap(in.readAllBytes()))
                .forEach(each -> state.groups.put(each.groupId(), each));
        return state;
    }
}
