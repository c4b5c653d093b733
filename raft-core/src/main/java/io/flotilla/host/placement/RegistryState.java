package io.flotilla.host.placement;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.GroupState;
import io.flotilla.host.names.NameServices;
import io.flotilla.model.internal.SortedLongMap;
import io.flotilla.raft.Repair;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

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

    /** Records a host's reported names, as entries of {@link NameServices#ENTRY}. Begins the use of names. */
    static final byte ADD_NAMES = -7;
    /** Records that all hosts have reported their names. The argument is the history in which they were asked. */
    static final byte OPEN_NAMES = -8;
    /** Adds a pending group. The argument is its uid, and the body has {@link NameServices#IMPORT_CODEC}. */
    static final byte RESTORE = -9;
    /** Decides that the pending group in the argument gets its name. */
    static final byte SWITCH = -10;
    /** Destroys the group in the argument, if it is still pending. */
    static final byte ABORT_RESTORE = -11;
    /** Decides that the named group in the argument is destroyed. */
    static final byte END = -12;

    final NameIndex names = new NameIndex();
    /** The groups that are not destroyed. */
    final TreeMap<Long, RegistryRecord> groups = new TreeMap<>();
    /** The uids of the others. They are kept apart, so that routine work never visits them. */
    private SortedLongMap destroyed = new SortedLongMap();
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

    /**
     * Applies a command, and returns the resulting record of its last group, if it names one. A command for names
     * returns a record only if it is accepted.
     */
    List<RegistryRecord> apply(ByteBuffer command, long configVersion, long term) {
        byte operation = command.get();
        long argument = command.getLong();
        if (names.isUsed() || operation == ADD_NAMES) {
            names.enter(Repair.historyOf(term), this::isCreated).forEach(groupId -> {
                groups.remove(groupId);
                creationTerms.remove(groupId);
            });
        }
        if (operation <= ADD_NAMES) {
            return applyToNames(operation, argument, command) ? List.of(get(argument)) : List.of();
        } else if (operation == REGISTER_HOST) {
            stores.put(UTF_8.decode(command).toString(), argument);
        }
        open |= operation == OPEN;
        List<RegistryRecord> result = List.of();
        for (RegistryRecord next : RegistryRecord.decode(command)) {
            RegistryRecord current = get(next.groupId());
            boolean absent = current.state() == GroupState.ABSENT;
            boolean allowed = switch (operation) {
                case CREATE -> absent && open && argument == configVersion && next.members() != null && tryName(next);
                case ADVANCE -> mayAdvance(current, next);
                case ABORT -> current.isUnfinished();
                case ADD_EXISTING -> absent || (next.state() == GroupState.DESTROYED && mayAdvance(current, next));
                default -> false;
            };
            if (allowed) {
                put(next);
                if (operation == CREATE) {
                    creationTerms.put(next.groupId(), term);
                } else {
                    creationTerms.remove(next.groupId());
                }
            }
            result = List.of(get(next.groupId()));
        }
        return result;
    }

    private boolean tryName(RegistryRecord created) {
        String name = Objects.requireNonNull(created.members()).features().name();
        return name.isEmpty() || names.tryAdd(NameIndex.Entry.of(name, created.groupId(), NameIndex.Phase.CURRENT));
    }

    /** No name has led to a group whose creation has failed, so it has no data, and makes way for another attempt. */
    private void put(RegistryRecord next) {
        long groupId = next.groupId();
        if (next.state() == GroupState.DESTROYED || (next.state() == GroupState.FAILED && names.get(groupId) != null)) {
            store(next.withState(GroupState.DESTROYED));
            creationTerms.remove(groupId);
            abortRestore(names.pendingFor(groupId));
            names.onDestroyed(groupId);
        } else {
            store(next);
        }
    }

    private void store(RegistryRecord record) {
        if (record.state() == GroupState.DESTROYED) {
            groups.remove(record.groupId());
            destroyed.put(record.groupId(), record.groupUid());
        } else {
            groups.put(record.groupId(), record);
        }
    }

    private boolean applyToNames(byte operation, long argument, ByteBuffer body) {
        switch (operation) {
            case ADD_NAMES ->
                NameServices.ENTRY.repeated().decoder().apply(body).stream()
                        .filter(group -> get(group.groupId()).state() != GroupState.DESTROYED)
                        .forEach(names::onReported);
            case OPEN_NAMES -> names.open(argument);
            case SWITCH -> names.switchTo(argument);
            case ABORT_RESTORE -> abortRestore(argument);
            case RESTORE -> {
                return addPending(NameServices.IMPORT_CODEC.decoder().apply(body), argument);
            }
            case END -> {
                return end(argument);
            }
            default -> {}
        }
        return true;
    }

    private boolean addPending(NameServices.Import call, long groupUid) {
        NameServices.Restore restore = call.restore();
        long groupId = restore.group().groupId();
        NameIndex.Entry entry = new NameIndex.Entry(
                restore.group().name(),
                groupId,
                NameIndex.Phase.PENDING,
                restore.expectedId(),
                restore.fingerprint(),
                call.start().host());
        if (!has(groupId) && isCreated(restore.expectedId()) && names.tryAdd(entry)) {
            groups.put(groupId, new RegistryRecord(groupId, groupUid, GroupState.ACTIVE, null));
        }
        return entry.equals(names.get(groupId)) && get(groupId).groupUid() == groupUid;
    }

    private void abortRestore(long groupId) {
        if (phaseOf(groupId) == NameIndex.Phase.PENDING) {
            put(get(groupId).withState(GroupState.DESTROYED));
        }
    }

    /** A group that has never served needs no entry in its own log. */
    private boolean end(long groupId) {
        if (!names.tryEnd(groupId)) {
            return false;
        } else if (!isCreated(groupId) || isRestoring(groupId)) {
            put(get(groupId).withState(GroupState.DESTROYED));
        }
        abortRestore(names.pendingFor(groupId));
        return true;
    }

    /** The active groups without a known name whose ids are those of named groups. */
    List<Long> unnamedCandidates() {
        return groups.subMap(NameServices.FIRST_ID, 2 * NameServices.FIRST_ID).values().stream()
                .filter(record -> record.state() == GroupState.ACTIVE && names.get(record.groupId()) == null)
                .map(RegistryRecord::groupId)
                .toList();
    }

    boolean isCreated(long groupId) {
        return !get(groupId).isUnfinished();
    }

    boolean isEnding(long groupId) {
        return phaseOf(groupId) == NameIndex.Phase.ENDING;
    }

    private boolean isRestoring(long groupId) {
        NameIndex.Phase phase = phaseOf(groupId);
        return phase != null && !phase.hasName();
    }

    private NameIndex.@Nullable Phase phaseOf(long groupId) {
        NameIndex.Entry entry = names.get(groupId);
        return entry == null ? null : entry.phase();
    }

    /** The record as callers see it: a restored group counts as being created until it has its name. */
    RegistryRecord visible(RegistryRecord record) {
        return isRestoring(record.groupId()) ? record.withState(GroupState.CREATING) : record;
    }

    private static boolean mayAdvance(RegistryRecord current, RegistryRecord next) {
        return current.groupUid() == next.groupUid()
                && (current.isUnfinished() || next.state() == GroupState.DESTROYED);
    }

    RegistryRecord get(long groupId) {
        return destroyed.containsKey(groupId)
                ? tombstone(groupId, destroyed.get(groupId))
                : groups.getOrDefault(groupId, RegistryRecord.absent(groupId));
    }

    boolean has(long groupId) {
        return groups.containsKey(groupId) || destroyed.containsKey(groupId);
    }

    private static RegistryRecord tombstone(long groupId, long groupUid) {
        return new RegistryRecord(groupId, groupUid, GroupState.DESTROYED, null);
    }

    /** The first {@code limit} records from that group id on, with those of destroyed groups. */
    List<RegistryRecord> records(long firstGroup, int limit) {
        return Stream.concat(
                        groups.tailMap(firstGroup).values().stream().limit(limit),
                        destroyed.from(firstGroup).limit(limit).map(each -> tombstone(each.key(), each.value())))
                .sorted(Comparator.comparingLong(RegistryRecord::groupId))
                .limit(limit)
                .toList();
    }

    /** @param state not {@code DESTROYED} */
    Stream<RegistryRecord> inState(GroupState state) {
        return groups.values().stream().filter(record -> record.state() == state);
    }

    /**
     * Encodes up to {@code limit} records from that group id on. Only the first includes its members, which can be
     * large. A limit above {@link RegistryRecord#PAGE} asks for a page that may omit the destroyed groups.
     */
    byte[] page(long firstGroup, int limit) {
        List<RegistryRecord> page = new ArrayList<>();
        for (RegistryRecord record : limit > RegistryRecord.PAGE
                ? groups.tailMap(firstGroup).values().stream()
                        .limit(RegistryRecord.PAGE)
                        .toList()
                : records(firstGroup, Math.max(0, limit))) {
            page.add(visible(page.isEmpty() ? record : record.withState(record.state())));
        }
        return RegistryRecord.encode(page);
    }

    boolean isEmpty() {
        return !open && groups.isEmpty() && destroyed.isEmpty() && stores.isEmpty() && !names.isUsed();
    }

    RegistryState copy() {
        RegistryState copy = new RegistryState();
        copy.groups.putAll(groups);
        copy.destroyed = destroyed.copy();
        copy.stores.putAll(stores);
        copy.open = open;
        copy.names.copyFrom(names);
        return copy;
    }

    void write(DataOutputStream out) throws IOException {
        if (names.isUsed()) {
            names.write(out);
        }
        out.writeBoolean(open);
        out.writeInt(stores.size());
        for (Map.Entry<String, Long> store : stores.entrySet()) {
            out.writeUTF(store.getKey());
            out.writeLong(store.getValue());
        }
        out.write(RegistryRecord.encode(records(Long.MIN_VALUE, Integer.MAX_VALUE)));
    }

    static RegistryState read(DataInputStream in, boolean withNames) throws IOException {
        RegistryState state = new RegistryState();
        if (withNames) {
            state.names.read(in);
        }
        state.open = in.readBoolean();
        for (int left = in.readInt(); left > 0; left--) {
            state.stores.put(in.readUTF(), in.readLong());
        }
        RegistryRecord.decode(ByteBuffer.wrap(in.readAllBytes())).forEach(state::store);
        return state;
    }
}
