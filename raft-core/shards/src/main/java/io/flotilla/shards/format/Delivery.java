package io.flotilla.shards.format;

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
     * @param refusal why the message will never be applied; empty if it was applied
     */
    public record Verdict(boolean taken, String refusal) {
        public static final Verdict WAIT = new Verdict(false, "");
        public static final Verdict DONE = new Verdict(true, "");

        public static Verdict refused(String reason) {
            return new Verdict(true, reason);
        }
    }

    /**
     * @param receiver the state of the group after the attempt
     * @param tookMs how long the answering replica has needed. It differs between replicas, so it is never stored
     */
    public record Answer(Receiver receiver, List<Verdict> verdicts, long tookMs) {
        public static Answer decode(byte[] bytes) {
            Wire.Reader in = new Wire.Reader(bytes);
            in.unsignedByte();
            Receiver receiver = Receiver.read(in);
            long tookMs = in.number();
            List<Verdict> verdicts = new ArrayList<>();
            while (in.hasMore()) {
                verdicts.add(in.flag() ? new Verdict(true, in.text()) : Verdict.WAIT);
            }
            return new Answer(receiver, verdicts, tookMs);
        }

        public byte[] encode() {
            Wire.Writer out = receiver.write(Opcode.DELIVER.writer()).number(tookMs);
            for (Verdict verdict : verdicts) {
                out.flag(verdict.taken);
                if (verdict.taken) {
                    out.text(verdict.refusal);
                }
            }
            return out.toBytes();
        }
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
