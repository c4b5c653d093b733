package io.flotilla.shards.format;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * One attempt to deliver messages and releases to a group. It may be repeated, or arrive arbitrarily late.
 *
 * @param repairs the repair count from the relay's {@link Receiver}, which also supplies {@code fence}
 * @param items in sending order for each pair of keys
 */
public record Delivery(long group, int repairs, long fence, List<Item> items) {
    /** The order is part of the format. */
    public enum Kind {
        /** The payload is the message. */
        MESSAGE,
        /** A message that the relay cannot decode. The payload is the reason. */
        UNDECODABLE,
        /** The sender has stored the answer to this message, so the receiver may forget its id. */
        RELEASE
    }

    /** @param from empty for a release, like the payload */
    @SuppressWarnings("ArrayRecordComponent") // instances are never compared
    public record Item(Kind kind, Origin id, byte[] from, byte[] to, int version, byte[] payload) {}

    /**
     * The receiver's outcome for one item.
     *
     * @param taken false if the item must be sent again
     * @param refusal why the message will never be applied; empty if it was applied. If the item is not taken: how
     *     its handler has failed; empty if it has not
     */
    public record Verdict(boolean taken, String refusal) {
        public static final Verdict WAIT = new Verdict(false, "");
        public static final Verdict DONE = new Verdict(true, "");

        public boolean hasFailed() {
            return !taken && !refusal.isEmpty();
        }

        public static Verdict refused(String reason) {
            return new Verdict(true, reason);
        }
    }

    /**
     * @param receiver the state of the group after the attempt
     * @param tookMs how long the answering replica has needed. It differs between replicas, so it is never stored
     * @param busyMs the total time that the replica has spent on deliveries since its start; {@link #UNKNOWN} below
     * format 4
     */
    public record Answer(Receiver receiver, List<Verdict> verdicts, long tookMs, long busyMs) {
        public static final long UNKNOWN = -1;

        /** Precedes {@code busyMs}. */
        private static final int BUSY = 2;

        /** Marks a verdict that {@linkplain Verdict#hasFailed has failed}. Only a group that records calls has any. */
        private static final int FAILED = 3;

        /** @param preparedMs how long the leader has needed to prepare the attempt */
        public Answer withTimes(long preparedMs, long newBusyMs) {
            return new Answer(receiver, verdicts, tookMs + preparedMs, newBusyMs);
        }

        public static Answer decode(byte[] bytes) {
            Wire.Reader in = new Wire.Reader(bytes);
            in.unsignedByte();
            Receiver receiver = Receiver.read(in);
            long tookMs = in.number();
            List<Verdict> verdicts = new ArrayList<>();
            long busyMs = UNKNOWN;
            while (in.hasMore()) {
                int mark = in.unsignedByte();
                if (mark == BUSY) {
                    busyMs = new Wire.Reader(in.bytes()).number();
                } else {
                    verdicts.add(mark == 0 ? Verdict.WAIT : new Verdict(mark != FAILED, in.text()));
                }
            }
            return new Answer(receiver, verdicts, tookMs, busyMs);
        }

        public byte[] encode() {
            Wire.Writer out = receiver.write(Opcode.DELIVER.writer()).number(tookMs);
            for (Verdict verdict : verdicts) {
                out.unsignedByte(verdict.hasFailed() ? FAILED : verdict.taken ? 1 : 0);
                if (verdict.taken || verdict.hasFailed()) {
                    out.text(verdict.refusal);
                }
            }
            if (busyMs != UNKNOWN) {
                out.unsignedByte(BUSY)
                        .bytes(ByteBuffer.allocate(Long.BYTES).putLong(busyMs).array());
            }
            return out.toBytes();
        }
    }

    /**
     * Joins attempts with the same group and repair count. The result has the lowest fence, and all messages before all
     * release records; {@code Inbox} explains why safety needs both.
     */
    public static Delivery join(List<Delivery> parts) {
        List<Item> messages = new ArrayList<>();
        List<Item> releases = new ArrayList<>();
        long fence = Long.MAX_VALUE;
        for (Delivery part : parts) {
            fence = Math.min(fence, part.fence);
            part.items.forEach(item -> (item.kind == Kind.RELEASE ? releases : messages).add(item));
        }
        messages.addAll(releases);
        return new Delivery(parts.get(0).group, parts.get(0).repairs, fence, messages);
    }

    /** Given the verdicts on the result of {@link #join}, returns those on each part. */
    public static List<List<Verdict>> split(List<Delivery> parts, List<Verdict> joined) {
        int message = 0;
        int release = (int) parts.stream()
                .flatMap(part -> part.items.stream())
                .filter(item -> item.kind != Kind.RELEASE)
                .count();
        List<List<Verdict>> all = new ArrayList<>();
        for (Delivery part : parts) {
            List<Verdict> own = new ArrayList<>();
            for (Item item : part.items) {
                own.add(joined.get(item.kind == Kind.RELEASE ? release++ : message++));
            }
            all.add(own);
        }
        return all;
    }

    /** The attempt as a {@link RecordedEntry} has it. */
    public Delivery withoutPayloads() {
        byte[] none = {};
        return new Delivery(
                group,
                repairs,
                fence,
                items.stream()
                        .map(item -> item.kind == Kind.MESSAGE
                                ? new Item(item.kind, item.id, item.from, item.to, item.version, none)
                                : item)
                        .toList());
    }

    /** Decodes the bytes after {@link Opcode#DELIVER}. */
    public static Delivery read(Wire.Reader in) {
        Delivery delivery = new Delivery(in.number(), in.count(), in.number(), new ArrayList<>());
        Kind[] kinds = Kind.values();
        while (in.hasMore()) {
            int kind = in.unsignedByte();
            Wire.require(kind < kinds.length, "it has an unknown kind of item");
            Item item = new Item(kinds[kind], Origin.read(in), in.key(), in.key(), in.count(), in.bytes());
            Wire.require(item.to.length > 0 && (item.from.length > 0 || item.kind == Kind.RELEASE), "a key is empty");
            delivery.items.add(item);
        }
        return delivery;
    }

    @SuppressWarnings("EnumOrdinal") // the order is pinned by a test
    public byte[] encode() {
        Wire.Writer out = Opcode.DELIVER.writer().number(group).number(repairs).number(fence);
        for (Item item : items) {
            out.unsignedByte(item.kind.ordinal())
                    .raw(item.id.toBytes())
                    .key(item.from)
                    .key(item.to)
                    .number(item.version)
                    .bytes(item.payload);
        }
        return out.toBytes();
    }
}
