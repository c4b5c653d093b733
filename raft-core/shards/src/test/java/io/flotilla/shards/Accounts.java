package io.flotilla.shards;

import static io.flotilla.shards.Lists.bytes;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.rocksdb.ReadView;
import io.flotilla.rocksdb.WriteView;
import io.flotilla.statemachine.Result;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Adds bank accounts, whose keys start with {@code $}, to another state machine. Balances may be negative, so their
 * total is zero. Commands and messages are text:
 *
 * <ul>
 *   <li>{@code $pay amount to...} sends the amount along the keys, as {@code $credit amount number to...}. Each pair of
 *       keys numbers its credits.
 *   <li>{@code $limit amount to} and {@code $garbled amount to} send what the receiver must refuse.
 *   <li>{@code $reject amount to} sends what the receiver rejects. For {@code $refund amount to}, the rejection also
 *       sends the amount back, as {@code $back amount}. So it does for both below format 4.
 *   <li>{@code $grow batch rows}, {@code $clear 0} and {@code $shrink 0} change the size of a key.
 * </ul>
 */
final class Accounts implements PartitionMachine {
    /** Each row of an account is a number. */
    static final String BALANCE = "balance";

    static final String DATE = "date";
    static final String SENT = "sent ";
    static final String RECEIVED = "received ";

    /** The messages that must return, minus those that have. */
    static final String OPEN_RETURNS = "open returns";

    private static final String SHRINK = "shrink";

    /** Sees each credit and each refund, on every replica. */
    interface Observer {
        void onCredit(String from, String to, long number, long expected);

        void onRefund();

        /** Returns whether the library returns the message that is being rejected, unless the rejection writes. */
        boolean onRejection(boolean refunds);
    }

    private final PartitionMachine other;
    private final Observer observer;

    /** Only the relay's check fails, as in a later build. */
    private boolean sending;

    Accounts(PartitionMachine other, Observer observer) {
        this.other = other;
        this.observer = observer;
    }

    /** Reads the answer to any query that is not empty. */
    static Map<String, Long> rowsOf(byte[] answer) {
        Map<String, Long> rows = new TreeMap<>();
        new String(answer, UTF_8)
                .lines()
                .map(line -> line.split("=", 2))
                .forEach(row -> rows.put(row[0], Long.parseLong(row[1])));
        return rows;
    }

    static long amountOf(byte[] message) {
        return Long.parseLong(new String(message, UTF_8).split(" ", 3)[1]);
    }

    @Override
    public Result update(PartitionCommand command, WriteView view) throws Exception {
        Partition account = Partition.of(view);
        if (!account.keyText().startsWith("$")) {
            return other.update(command, view);
        }
        List<String> words = List.of(new String(command.payload(), UTF_8).split(" ", 0));
        long amount = amountOf(command.payload());
        String from = account.senderText();
        if (from == null && words.get(0).equals("$pay")) {
            pay(account, amount, words.subList(2, words.size()));
        } else if (words.get(0).equals("$grow")) {
            for (int row = 0; row < Integer.parseInt(words.get(2)); row++) {
                account.put(bytes("%0120d".formatted(amount * 1_000 + row)), bytes("0"));
            }
        } else if (words.get(0).equals("$clear")) {
            account.clear();
        } else if (words.get(0).equals("$shrink")) {
            onTimer(SHRINK, account);
        } else if (from == null) {
            add(account, BALANCE, -amount);
            add(account, OPEN_RETURNS, 1);
            send(account, words.get(2), words.get(0) + " " + amount);
        } else if (words.get(0).equals("$credit")) {
            observer.onCredit(from, account.keyText(), Long.parseLong(words.get(2)), add(account, RECEIVED + from, 1));
            add(account, BALANCE, amount);
            pay(account, amount, words.subList(3, words.size()));
            account.put(bytes(DATE), bytes(Long.toString(account.now().toEpochMilli()))); // it may undo the credit
        } else if (words.get(0).equals("$back")) {
            add(account, BALANCE, amount);
            add(account, OPEN_RETURNS, -1);
        } else if (words.get(0).equals("$reject") || words.get(0).equals("$refund")) {
            add(account, BALANCE, amount); // it must be undone
            throw new NoSuchElementException("the account is closed");
        } else {
            add(account, BALANCE, amount); // it must be undone
            account.setTimer("", Duration.ZERO);
        }
        return Result.NONE;
    }

    @Override
    public void checkMessage(ByteBuffer message, int version) {
        if (!sending && UTF_8.decode(message).toString().startsWith("$garbled")) {
            throw new IllegalArgumentException("garbled");
        }
    }

    @Override
    public boolean onUndeliverable(ReturnedMessage message, Partition account) {
        observer.onRefund();
        add(account, BALANCE, amountOf(message.payload()));
        add(account, OPEN_RETURNS, -1);
        account.put(bytes(DATE), bytes(Long.toString(account.now().toEpochMilli())));
        return true;
    }

    @Override
    public Result compensate(PartitionCommand command, Exception failure, Partition partition) throws Exception {
        String from = partition.senderText();
        if (!partition.keyText().startsWith("$") || from == null || !(failure instanceof NoSuchElementException)) {
            return other.compensate(command, failure, partition);
        }
        boolean refunds = new String(command.payload(), UTF_8).startsWith("$refund");
        if (!observer.onRejection(refunds) || refunds) {
            send(partition, from, "$back " + amountOf(command.payload()));
        }
        return Result.NONE;
    }

    @Override
    public void onTimer(String name, Partition partition) throws Exception {
        if (!partition.keyText().startsWith("$")) {
            other.onTimer(name, partition);
        } else if (!partition.clearSome()) {
            partition.setTimer(SHRINK, Duration.ZERO);
        }
    }

    @Override
    public byte @Nullable [] lookup(byte[] query, ReadView partition) throws Exception {
        if (!PartitionReader.of(partition).keyText().startsWith("$")) {
            return other.lookup(query, partition);
        }
        return query.length == 0 ? null : describe(partition);
    }

    static byte[] describe(ReadView account) {
        StringBuilder rows = new StringBuilder();
        account.scan(new byte[0], null, Integer.MAX_VALUE)
                .forEach(row -> rows.append(new String(row.key(), UTF_8))
                        .append('=')
                        .append(new String(row.value(), UTF_8))
                        .append('\n'));
        return bytes(rows.toString());
    }

    private void pay(Partition account, long amount, List<String> path) {
        if (!path.isEmpty()) {
            add(account, BALANCE, -amount);
            long number = add(account, SENT + path.get(0), 1);
            send(
                    account,
                    path.get(0),
                    "$credit " + amount + " " + number + " " + String.join(" ", path.subList(1, path.size())));
        }
    }

    private void send(Partition account, String to, String message) {
        sending = true;
        try {
            account.send(bytes(to), bytes(message));
        } finally {
            sending = false;
        }
    }

    private static long add(Partition account, String row, long amount) {
        byte[] stored = account.get(bytes(row));
        long sum = amount + (stored == null ? 0 : Long.parseLong(new String(stored, UTF_8)));
        account.put(bytes(row), bytes(Long.toString(sum)));
        return sum;
    }
}
