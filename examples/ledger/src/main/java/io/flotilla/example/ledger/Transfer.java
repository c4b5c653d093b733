package io.flotilla.example.ledger;

import io.flotilla.Codec;
import java.io.DataOutput;
import java.io.IOException;

/**
 * A payment between two accounts of one book.
 *
 * @param id the caller's reference, shown in statements; the ledger does not use it to detect duplicates
 * @param from the paying account
 * @param to the receiving account
 * @param cents the amount
 */
public record Transfer(long id, int from, int to, long cents) {
    static final Codec<Transfer> CODEC =
            Codec.of(Transfer::write, in -> new Transfer(in.readLong(), in.readInt(), in.readInt(), in.readLong()));

    private void write(DataOutput out) throws IOException {
        out.writeLong(id);
        out.writeInt(from);
        out.writeInt(to);
        out.writeLong(cents);
    }
}
