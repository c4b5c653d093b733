package io.flotilla.shards.testkit;

import io.flotilla.GroupCodec;
import io.flotilla.json.JsonCodecs;
import io.flotilla.shards.Partition;
import io.flotilla.shards.PartitionReader;
import io.flotilla.shards.TypedPartitionMachine;
import java.nio.ByteBuffer;

/** A typed state machine. Each key is an account. */
final class Bank extends TypedPartitionMachine<Bank.Command, Bank.Get, Bank.Answer> {
    private static final byte[] ROW = {};
    private static final long MAX_AMOUNT = 1_000_000;

    sealed interface Command {}

    record Deposit(long amount) implements Command {
        Deposit {
            requireValid(amount);
        }
    }

    record Transfer(String to, long amount) implements Command {
        Transfer {
            requireValid(amount);
        }
    }

    record Credit(long amount) implements Command {}

    record Get() {}

    record Answer(boolean accepted, long balance) {}

    static final GroupCodec<Command, Get, Answer> CODEC = JsonCodecs.group(Command.class, Get.class, Answer.class);

    Bank() {
        super(CODEC);
    }

    @Override
    protected Answer apply(Command command, Partition account) {
        long balance = balanceOf(account);
        if (command instanceof Deposit deposit) {
            return setBalance(account, balance + deposit.amount());
        } else if (command instanceof Transfer transfer && transfer.amount() <= balance) {
            send(account, transfer.to(), new Credit(transfer.amount())); // atomic with the debit; applies exactly once
            return setBalance(account, balance - transfer.amount());
        } else if (command instanceof Credit credit && account.sender() != null) { // no client can forge a sender
            return setBalance(account, balance + credit.amount());
        }
        return new Answer(false, balance);
    }

    @Override
    protected Answer query(Get query, PartitionReader account) {
        return new Answer(true, balanceOf(account));
    }

    private static long balanceOf(PartitionReader account) {
        byte[] stored = account.get(ROW);
        return stored == null ? 0 : ByteBuffer.wrap(stored).getLong();
    }

    private static Answer setBalance(Partition account, long balance) {
        account.put(ROW, ByteBuffer.allocate(Long.BYTES).putLong(balance).array());
        return new Answer(true, balance);
    }

    /** A server decodes each command before it enters the log, so this check also holds for other clients. */
    private static void requireValid(long amount) {
        if (amount < 1 || amount > MAX_AMOUNT) {
            throw new IllegalArgumentException("the amount must be 1 to " + MAX_AMOUNT + ", not " + amount);
        }
    }
}
