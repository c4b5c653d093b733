package io.flotilla.shards.format;

import io.flotilla.ProblemKind;
import io.flotilla.shards.ShardStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What one replica says about its group, beside the replicated state.
 *
 * @param state an encoded {@link ShardState} or {@link ShardMap}
 * @param bytes the estimated size of the rows
 * @param obstacle why its leader task has last failed; empty if it has not, or the replica does not lead
 * @param hidden null unless the group has enabled its {@link Features}
 * @param usesMessages whether the group has ever sent or received a message
 * @param warnings the faults that delay only some keys
 * @param obstacleKind the kind of {@code obstacle}
 * @param busy the warning of {@link BusyKeys}; empty for none. On the wire, it is the last of the warnings
 */
@SuppressWarnings("ArrayRecordComponent") // instances are never compared
public record Report(
        byte[] state,
        long bytes,
        String obstacle,
        ShardStatus.@Nullable Hidden hidden,
        boolean usesMessages,
        List<String> warnings,
        ProblemKind obstacleKind,
        String busy) {
    private static final int FORMAT = 1;

    /** For a group that is not busy, and waits at most for its own work. */
    public Report(
            byte[] state,
            long bytes,
            String obstacle,
            ShardStatus.@Nullable Hidden hidden,
            boolean usesMessages,
            List<String> warnings) {
        this(state, bytes, obstacle, hidden, usesMessages, warnings, ProblemKind.SHARD_WORK_WAITS, "");
    }

    public static Report decode(byte[] encoded) {
        Wire.Reader in = new Wire.Reader(encoded);
        Wire.require(in.unsignedByte() == FORMAT, "the report has a newer format");
        byte[] state = in.bytes();
        long bytes = in.number();
        String obstacle = in.text();
        if (!in.hasMore()) {
            return new Report(state, bytes, obstacle, null, false, List.of());
        }
        ShardStatus.Hidden older =
                new ShardStatus.Hidden(in.number(), in.number(), in.number(), in.number(), in.number());
        if (!in.hasMore()) {
            return new Report(state, bytes, obstacle, older, false, List.of());
        }
        ShardStatus.Hidden hidden = new ShardStatus.Hidden(
                older.timers(),
                older.events(),
                older.requestIds(),
                older.terms(),
                older.bytes(),
                in.number(),
                in.number(),
                in.number());
        boolean usesMessages = in.flag();
        List<String> warnings =
                new ArrayList<>(Stream.generate(in::text).limit(in.count()).toList());
        boolean hasKinds = in.hasMore();
        ProblemKind kind = hasKinds ? kindOf(in.text()) : ProblemKind.SHARD_WORK_WAITS;
        String busy = hasKinds && in.flag() && !warnings.isEmpty() ? warnings.removeLast() : "";
        return new Report(state, bytes, obstacle, hidden, usesMessages, List.copyOf(warnings), kind, busy);
    }

    private static ProblemKind kindOf(String name) {
        return Stream.of(ProblemKind.values())
                .filter(kind -> kind.name().equals(name))
                .findFirst()
                .orElse(ProblemKind.UNKNOWN);
    }

    /** The warnings, and then that of a busy group. */
    public List<String> allWarnings() {
        return busy.isEmpty()
                ? warnings
                : Stream.concat(warnings.stream(), Stream.of(busy)).toList();
    }

    public byte[] encode() {
        Wire.Writer out = new Wire.Writer(FORMAT).bytes(state).number(bytes).text(obstacle);
        if (hidden != null) {
            out.number(hidden.timers()).number(hidden.events()).number(hidden.requestIds());
            out.number(hidden.terms()).number(hidden.bytes());
            boolean hasKinds = obstacleKind != ProblemKind.SHARD_WORK_WAITS || !busy.isEmpty();
            if (usesMessages || !warnings.isEmpty() || hasKinds) {
                out.number(hidden.messages()).number(hidden.messageIds()).number(hidden.returnedMessages());
                out.flag(usesMessages).number(allWarnings().size());
                allWarnings().forEach(out::text);
            }
            if (hasKinds) {
                out.text(obstacleKind.name()).flag(!busy.isEmpty());
            }
        }
        return out.toBytes();
    }
}
