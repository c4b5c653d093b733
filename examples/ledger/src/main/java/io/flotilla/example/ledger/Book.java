package io.flotilla.example.ledger;

import io.flotilla.Codec;
import io.flotilla.GroupCodec;
import io.flotilla.TypedStateMachine;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StopSignal;
import java.io.DataInput;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** The state machine of one book. It applies every transfer that it receives: sessions filter out the duplicates. */
public final class Book extends TypedStateMachine<Transfer, Integer, Statement> {
    /** The number of accounts in a book. They are numbered from 0. */
    public static final int ACCOUNTS = 8;
    /** The balance of each account in a new book. */
    public static final long OPENING_CENTS = 100_000_000;

    static final GroupCodec<Transfer, Integer, Statement> CODEC = new GroupCodec<>(
            Transfer.CODEC, Codec.of((account, out) -> out.writeInt(account), DataInput::readInt), Statement.CODEC);

    private final List<Account> accounts =
            Stream.generate(Account::new).limit(ACCOUNTS).toList();

    private static final class Account {
        long balanceCents = OPENING_CENTS;
        List<Long> transferIds = new ArrayList<>();

        void post(long transferId, long cents) {
            balanceCents += cents;
            transferIds.add(transferId);
        }
    }

    Book() {
        super(CODEC);
    }

    @Override
    protected Statement apply(Transfer transfer, long index) {
        // A bad transfer is rejected through its result. An exception would quarantine every replica.
        if (!exists(transfer.from()) || !exists(transfer.to()) || transfer.from() == transfer.to()) {
            return Statement.REJECTED;
        }
        Account payer = accounts.get(transfer.from());
        if (transfer.cents() < 1 || transfer.cents() > payer.balanceCents) {
            return Statement.REJECTED;
        }
        payer.post(transfer.id(), -transfer.cents());
        accounts.get(transfer.to()).post(transfer.id(), transfer.cents());
        return new Statement(payer.balanceCents, List.of(transfer.id()));
    }

    @Override
    protected Statement query(Integer number) {
        if (!exists(number)) {
            throw new IllegalArgumentException("account must be 0 to " + (ACCOUNTS - 1) + ", not " + number);
        }
        Account account = accounts.get(number);
        return new Statement(account.balanceCents, account.transferIds);
    }

    @Override
    public void saveSnapshot(OutputStream out, SnapshotFiles files, StopSignal stop) throws IOException {
        var data = new DataOutputStream(out);
        for (int number = 0; number < ACCOUNTS; number++) {
            query(number).write(data);
        }
    }

    @Override
    public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) throws IOException {
        var data = new DataInputStream(in);
        for (Account account : accounts) {
            Statement saved = Statement.read(data);
            account.balanceCents = saved.balanceCents();
            account.transferIds = new ArrayList<>(saved.transferIds());
        }
    }

    private static boolean exists(int account) {
        return account >= 0 && account < ACCOUNTS;
    }
}
