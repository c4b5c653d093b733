package io.flotilla.host.placement;

import io.flotilla.NamedGroups;
import io.flotilla.host.names.NameServices;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongPredicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The names of the registry's groups that are not destroyed. Each group carries its name in its membership, so the
 * hosts can report this index again.
 *
 * <p>Safety argument. A command gives a name a group only if the name has the group that the command expects, or none.
 * A restored group gets the name only in the command that records the old one as destroyed, so no two groups of a name
 * serve at once. A repair can lose such commands. So the first command of a new history closes the index, and drops the
 * groups that may not exist. It opens once all hosts have reported. Until then no name changes, and none
 * leads to a group that is only reported. A name that then has several groups leads to none.
 */
final class NameIndex {
    /** The history of an index that was never used. */
    static final long UNUSED = -1;

    /** The order is that of the stored codes. */
    enum Phase {
        /** The group has the name, or gets it once it is created. */
        CURRENT,
        /** A host has reported it since the index was closed. */
        REPORTED,
        /** It still has the name, but its destruction is decided. */
        ENDING,
        /** It is being restored. */
        PENDING,
        /** It is restored, and gets the name when the old group is destroyed. */
        SWITCHED;

        private static final List<Phase> CODES = List.of(values());

        boolean hasName() {
            return this != PENDING && this != SWITCHED;
        }
    }

    /** The last three components describe a restore, and are 0 or empty once the group has the name. */
    record Entry(String name, long groupId, Phase phase, long expectedId, long fingerprint, String host) {
        static Entry of(String name, long groupId, Phase phase) {
            return new Entry(name, groupId, phase, 0, 0, "");
        }

        Entry in(Phase next) {
            return next.hasName()
                    ? of(name, groupId, next)
                    : new Entry(name, groupId, next, expectedId, fingerprint, host);
        }
    }

    private final TreeMap<Long, Entry> byId = new TreeMap<>();
    /** The lists are immutable, and ordered by id. */
    private final TreeMap<String, List<Entry>> byName = new TreeMap<>();

    /** The history of the metadata group's log at the last command. */
    private long history = UNUSED;

    private boolean open;

    boolean isUsed() {
        return history != UNUSED;
    }

    /** Whether the index is complete for a leader in that history. */
    boolean isOpen(long leaderHistory) {
        return open && history == leaderHistory;
    }

    @Nullable
    Entry get(long groupId) {
        return byId.get(groupId);
    }

    List<Entry> of(String name) {
        return byName.getOrDefault(name, List.of());
    }

    /** The entries of each name. */
    Stream<List<Entry>> all() {
        return byName.values().stream();
    }

    /** @param isCreated whether a group has finished its creation */
    List<NamedGroups.Entry> page(NameServices.Page page, LongPredicate isCreated) {
        boolean fromPrefix = page.after().compareTo(page.prefix()) < 0;
        List<NamedGroups.Entry> found = new ArrayList<>();
        for (Map.Entry<String, List<Entry>> name : byName.tailMap(fromPrefix ? page.prefix() : page.after(), fromPrefix)
                .entrySet()) {
            if (found.size() >= page.limit() || !name.getKey().startsWith(page.prefix())) {
                break;
            }
            name.getValue().stream()
                    .filter(entry -> entry.phase.hasName() && isCreated.test(entry.groupId))
                    .forEach(entry -> found.add(new NamedGroups.Entry(entry.name, entry.groupId)));
        }
        return found;
    }

    /**
     * Moves to the history of the next command. Only a log without a repair has seen every name. Returns the groups
     * that it drops, whose records must go too.
     */
    List<Long> enter(long next, LongPredicate isCreated) {
        if (next == history) {
            return List.of();
        }
        history = next;
        open = next == 0;
        List<Entry> doubtful = byId.values().stream()
                .filter(entry -> entry.phase == Phase.PENDING || !isCreated.test(entry.groupId))
                .toList();
        doubtful.forEach(this::remove);
        return doubtful.stream().map(Entry::groupId).toList();
    }

    void open(long reportedHistory) {
        if (reportedHistory == history) {
            open = true;
            List.copyOf(byId.values()).stream()
                    .filter(entry -> entry.phase == Phase.REPORTED)
                    .forEach(entry -> put(entry.in(Phase.CURRENT)));
        }
    }

    void onReported(NamedGroups.Entry group) {
        if (!byId.containsKey(group.groupId())) {
            put(Entry.of(group.name(), group.groupId(), open ? Phase.CURRENT : Phase.REPORTED));
        }
    }

    /** Adds a new group, if its name has just the group that it expects. */
    boolean tryAdd(Entry entry) {
        List<Entry> present = of(entry.name);
        boolean allowed = open
                && !byId.containsKey(entry.groupId)
                && present.equals(
                        entry.expectedId == 0
                                ? List.of()
                                : List.of(Entry.of(entry.name, entry.expectedId, Phase.CURRENT)));
        if (allowed) {
            put(entry);
        }
        return allowed;
    }

    /** Decides that a pending group gets its name. Anything that ends the expected group has aborted it before. */
    void switchTo(long groupId) {
        Entry entry = byId.get(groupId);
        if (entry == null || entry.phase != Phase.PENDING) {
            return;
        }
        Entry old = byId.get(entry.expectedId);
        if (old != null) {
            put(old.in(Phase.ENDING));
        }
        put(entry.in(old == null ? Phase.CURRENT : Phase.SWITCHED));
    }

    /** Decides that a group is destroyed. Returns false if it is unknown, or a switch has decided otherwise. */
    boolean tryEnd(long groupId) {
        Entry entry = byId.get(groupId);
        if (!open || entry == null || entry.phase == Phase.SWITCHED) {
            return false;
        }
        Entry successor = successorOf(entry);
        if (successor != null && successor.phase == Phase.SWITCHED) {
            return false;
        } else if (entry.phase.hasName()) {
            put(entry.in(Phase.ENDING));
        }
        return true;
    }

    /** The pending group that was to replace this one; 0 for none. */
    long pendingFor(long groupId) {
        Entry entry = byId.get(groupId);
        Entry successor = entry == null ? null : successorOf(entry);
        return successor != null && successor.phase == Phase.PENDING ? successor.groupId : 0;
    }

    void onDestroyed(long groupId) {
        Entry entry = byId.get(groupId);
        if (entry != null) {
            Entry successor = successorOf(entry);
            remove(entry);
            if (successor != null && successor.phase == Phase.SWITCHED) {
                put(successor.in(Phase.CURRENT));
            }
        }
    }

    private @Nullable Entry successorOf(Entry old) {
        return of(old.name).stream()
                .filter(entry -> entry.expectedId == old.groupId)
                .findFirst()
                .orElse(null);
    }

    private void put(Entry entry) {
        byId.put(entry.groupId, entry);
        byName.put(
                entry.name,
                Stream.concat(others(entry), Stream.of(entry))
                        .sorted(Comparator.comparingLong(Entry::groupId))
                        .toList());
    }

    private void remove(Entry entry) {
        byId.remove(entry.groupId);
        List<Entry> rest = others(entry).toList();
        byName.compute(entry.name, (name, before) -> rest.isEmpty() ? null : rest);
    }

    private Stream<Entry> others(Entry entry) {
        return of(entry.name).stream().filter(other -> other.groupId != entry.groupId);
    }

    void copyFrom(NameIndex other) {
        byId.putAll(other.byId);
        byName.putAll(other.byName);
        history = other.history;
        open = other.open;
    }

    void write(DataOutputStream out) throws IOException {
        out.writeLong(history);
        out.writeBoolean(open);
        out.writeInt(byId.size());
        for (Entry entry : byId.values()) {
            out.writeUTF(entry.name);
            out.writeLong(entry.groupId);
            out.writeByte(Phase.CODES.indexOf(entry.phase));
            out.writeLong(entry.expectedId);
            out.writeLong(entry.fingerprint);
            out.writeUTF(entry.host);
        }
    }

    void read(DataInputStream in) throws IOException {
        history = in.readLong();
        open = in.readBoolean();
        for (int left = in.readInt(); left > 0; left--) {
            put(new Entry(
                    in.readUTF(),
                    in.readLong(),
                    Phase.CODES.get(in.readByte()),
                    in.readLong(),
                    in.readLong(),
                    in.readUTF()));
        }
    }
}
