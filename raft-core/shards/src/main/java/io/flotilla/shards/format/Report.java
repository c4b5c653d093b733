package io.flotilla.shards.format;

import io.flotilla.shards.ShardStatus;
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
 */
@SuppressWarnings("ArrayRecordComponent") // instances are never compared
public record Report(
        byte[] state,
        long bytes,
        String obstacle,
        ShardStatus.@Nullable Hidden hidden,
        boolean usesMessages,
        List<String> warnings) {
    private static final int FORMAT = 1;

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
        return new Report(
                state,
                bytes,
                obstacle,
                hidden,
                in.flag(),
                Stream.generate(in::text).limit(in.count()).toList());
    }

    public byte[] encode() {
        Wire.Writer out = new Wire.Writer(FORMAT).bytes(state).number(bytes).text(obstacle);
        if (hidden != null) {
            out.number(hidden.timers()).number(hidden.events()).number(hidden.requestIds());
            out.number(hidden.terms()).number(hidden.bytes());
            if (usesMessages || !warnings.isEmpty()) {
                out.number(hidden.messages()).number(hidden.messageIds()).number(hidden.returnedMessages());
                out.flag(usesMessages).number(warnings.size());
                warnings.forEach(out::text);
            }
        }
        return out.toBytes();
    }
}
