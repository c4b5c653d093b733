package io.flotilla.shards.partition;

import io.flotilla.rocksdb.ReadView;
import io.flotilla.shards.format.Opcode;
import io.flotilla.shards.format.Origin;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.format.Wire;
import java.util.ArrayList;
import java.util.List;

/**
 * An event that may be deleted, and the reply that replaces it. Its entry may be repeated, or arrive late.
 *
 * <p><b>Exactly once.</b> The reply is stored only by the entry that deletes the event, and only the key's owner can
 * delete that. So one of the replies to an event becomes a message, however often its handler has run.
 *
 * @param receipt see {@link EventTable.Page#receipts}
 * @param reply a message to the event's own key; empty for none
 */
@SuppressWarnings("ArrayRecordComponent") // instances are never compared
public record HandledEvent(byte[] receipt, byte[] reply) {
    private static final byte[] NO_REPLY = {};

    public static HandledEvent withoutReply(byte[] receipt) {
        return new HandledEvent(receipt, NO_REPLY);
    }

    /** Returns the command. Without a reply, it needs no format 5. */
    public static byte[] encode(List<HandledEvent> all) {
        if (all.stream().noneMatch(HandledEvent::hasReply)) {
            return EventTable.deletion(all.stream().map(HandledEvent::receipt).toList());
        }
        Wire.Writer out = Opcode.HANDLED.writer();
        all.forEach(each -> out.raw(each.receipt).bytes(each.reply));
        return out.toBytes();
    }

    /** Decodes the bytes after {@link Opcode#HANDLED}. */
    public static List<HandledEvent> readAll(Wire.Reader in) {
        List<HandledEvent> all = new ArrayList<>();
        while (in.hasMore()) {
            all.add(new HandledEvent(in.bytes(EventTable.RECEIPT_BYTES), in.bytes()));
        }
        return all;
    }

    public boolean hasReply() {
        return reply.length > 0;
    }

    /** An event that has moved away stays, and its new group handles it again. */
    public void apply(Scope scope) {
        ReadView.Entry event = EventTable.find(scope.store, receipt);
        if (event == null || !scope.state.owns(RowKeys.hashOf(event.key()))) {
            return;
        }
        scope.hidden.remove(event.key(), event.value());
        if (hasReply()) {
            byte[] key = HiddenKeys.routingKey(event.key());
            Origin id = scope.nextOrigin();
            byte[] arrival = HiddenKeys.arrival(id.index(), id.ordinal());
            scope.hidden.add(
                    HiddenKeys.row(RowKeys.hash(key), key, HiddenKeys.MESSAGE, arrival),
                    StoredMessage.pending(id, key, 0, reply).encode());
        }
    }
}
