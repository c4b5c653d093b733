package io.flotilla.sim.check;

import io.flotilla.codec.MembershipCodec;
import io.flotilla.model.EntryBlock;
import io.flotilla.model.LogStart;
import io.flotilla.model.internal.EntryCursor;
import io.flotilla.model.internal.EntryKind;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A log as a hash chain. For each index it has the term, a hash of the command (0 for other entries), and a hash of
 * the prefix, so two logs that agree at an index agree up to it. It also has the memberships. It is never compacted.
 * Not thread safe.
 *
 * @hidden
 */
@SuppressWarnings("InvalidBlockTag") // Error Prone does not know the standard tag @hidden
public final class Chain {
    private static final long PRIME = 0x9E3779B97F4A7C15L;

    private long[] hashes = new long[4];
    private long[] terms = new long[4];
    private long[] commands = new long[4];
    private SessionModel.@Nullable Step[] steps = new SessionModel.Step[4];
    private long last;
    /** The memberships, ascending by index. */
    private final List<Members> members = new ArrayList<>(1);

    /** The content of an entry: its hash, the hash of a plain command or 0, and a decoded session entry. */
    record Content(long hash, long command, SessionModel.@Nullable Step step) {
        static Content of(EntryBlock block, EntryCursor entry) {
            byte kind = entry.kind();
            int offset = entry.payloadOffset();
            int length = entry.contentLength();
            long payload = hashOf(entry.buffer(), offset, length);
            long timestamp = hashOf(entry.buffer(), offset + length, EntryKind.timestampLength(kind));
            long hash = mix(mix(payload, kind), timestamp);
            // An empty entry with a small timestamp can hash to 0, which stands for a missing entry.
            return new Content(
                    hash == 0 ? PRIME : hash,
                    EntryKind.isCommand(kind) ? payload : 0,
                    EntryKind.isSession(kind) ? SessionModel.Step.decode(block.bytes(), offset, length) : null);
        }
    }

    /** Passes a newly committed session entry to the model. It counts as a command only if it must run. */
    void resolveSession(long index, SessionModel model, Consumer<Coverage> coverage) {
        SessionModel.Step step = steps[(int) index];
        if (step != null && model.commit(index, step, coverage)) {
            commands[(int) index] = step.command();
        }
    }

    /** Index of the last entry. */
    public long last() {
        return last;
    }

    public long term(long index) {
        return terms[(int) index];
    }

    /** Hash of everything up to {@code index}. */
    public long hash(long index) {
        return hashes[(int) index];
    }

    /** Hash of the command at {@code index}; 0 if it is none. */
    public long command(long index) {
        return commands[(int) index];
    }

    /** The membership in effect at {@code index}; null before the first membership entry. */
    @Nullable
    Members members(long index) {
        for (int i = members.size() - 1; i >= 0; i--) {
            if (members.get(i).index() <= index) {
                return members.get(i);
            }
        }
        return null;
    }

    /** True if both have {@code index} and agree up to it. */
    public boolean agrees(Chain other, long index) {
        return index <= last && index <= other.last && hashes[(int) index] == other.hashes[(int) index];
    }

    /** Whether this log is at least as up to date as {@code other} (thesis §3.6.1). */
    boolean isUpToDate(Chain other) {
        return term(last) == other.term(other.last) ? last >= other.last : term(last) > other.term(other.last);
    }

    /** Replaces everything from the block's first index on. */
    void append(EntryBlock stored) {
        EntryBlock block = stored.decompress();
        append(block, entry -> Content.of(block, entry));
    }

    /** As {@link #append(EntryBlock)}, with the content of each entry taken from {@code contents}. */
    void append(EntryBlock block, Function<EntryCursor, Content> contents) {
        ensure(block.lastIndex());
        members.removeIf(each -> each.index() >= block.firstIndex());
        EntryCursor cursor = new EntryCursor();
        cursor.wrap(block.decompress());
        while (cursor.next()) {
            int index = (int) cursor.index();
            if (cursor.kind() == EntryKind.MEMBERSHIP) {
                addMembers(index, cursor);
            }
            Content content = contents.apply(cursor);
            set(index, block.term(), content.command, content.hash);
            steps[index] = content.step;
        }
        last = block.lastIndex();
    }

    private void addMembers(long index, EntryCursor cursor) {
        members.add(new Members(
                index, MembershipCodec.decode(cursor.buffer(), cursor.payloadOffset(), cursor.payloadLength())));
    }

    void clear() {
        last = 0;
        members.clear();
    }

    /** Replaces this log with the entries of {@code other} up to {@code index}. */
    void begin(Chain other, long index) {
        clear();
        extendFrom(other, index);
    }

    /** Fills an empty log with placeholders for the entries that an imported snapshot covers. */
    void beginImported(LogStart start) {
        ensure(start.index());
        for (int index = 1; index <= start.index(); index++) {
            set(index, start.term(), 0, index);
        }
        last = start.index();
    }

    private void set(int index, long term, long command, long entry) {
        hashes[index] = mix(mix(hashes[index - 1], term), entry);
        terms[index] = term;
        commands[index] = command;
    }

    /** Continues with the entries of another up to {@code index}. */
    void extendFrom(Chain other, long index) {
        ensure(index);
        int from = (int) last + 1;
        int count = (int) (index - last);
        System.arraycopy(other.hashes, from, hashes, from, count);
        System.arraycopy(other.terms, from, terms, from, count);
        System.arraycopy(other.commands, from, commands, from, count);
        for (Members each : other.members) {
            if (each.index() > last && each.index() <= index) {
                members.add(each);
            }
        }
        last = index;
    }

    private void ensure(long index) {
        if (index >= hashes.length) {
            int capacity = Math.max((int) index + 1, hashes.length * 2);
            hashes = Arrays.copyOf(hashes, capacity);
            terms = Arrays.copyOf(terms, capacity);
            commands = Arrays.copyOf(commands, capacity);
            steps = Arrays.copyOf(steps, capacity);
        }
    }

    /** Hash of a command; never 0. */
    public static long hashOf(DirectBuffer buffer, int offset, int length) {
        long hash = PRIME + length;
        int at = offset;
        int end = offset + length;
        for (; at + Long.BYTES <= end; at += Long.BYTES) {
            hash = mix(hash, buffer.getLong(at, java.nio.ByteOrder.LITTLE_ENDIAN));
        }
        for (; at < end; at++) {
            hash = mix(hash, buffer.getByte(at));
        }
        return hash == 0 ? 1 : hash;
    }

    static long mix(long hash, long value) {
        long mixed = (hash ^ value) * PRIME;
        return mixed ^ (mixed >>> 31);
    }
}
