package io.flotilla.example.ledger;

import io.flotilla.Codec;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Transfers of one account, and its balance after the last of them.
 *
 * @param balanceCents the balance
 * @param transferIds the transfers, oldest first
 */
public record Statement(long balanceCents, List<Long> transferIds) {
    /** The result of a transfer with unknown or equal accounts, an amount below 1 or insufficient funds. */
    public static final Statement REJECTED = new Statement(0, List.of());

    static final Codec<Statement> CODEC = Codec.of(Statement::write, Statement::read);

    public Statement {
        transferIds = List.copyOf(transferIds);
    }

    void write(DataOutput out) throws IOException {
        out.writeLong(balanceCents);
        out.writeInt(transferIds.size());
        for (long id : transferIds) {
            out.writeLong(id);
        }
    }

    static Statement read(DataInput in) throws IOException {
        long balance = in.readLong();
        List<Long> ids = new ArrayList<>();
        for (int left = in.readInt(); left > 0; left--) {
            ids.add(in.readLong());
        }
        return new Statement(balance, ids);
    }
}
