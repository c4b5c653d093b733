package io.flotilla.example.chaos.coordination;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.flotilla.example.kv.client.KvClient;
import io.flotilla.example.kv.client.Ops;
import io.flotilla.example.kv.thrift.Op;
import io.flotilla.example.kv.thrift.OpReply;
import io.flotilla.example.kv.thrift.TxnReply;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;

/** Transfers money between the accounts of one group with transactions. Thread safe. */
record Bank(int group, KvClient client, ChangeLog log, Findings findings) {
    private static final int ACCOUNTS = 4;
    private static final int MAX_AMOUNT = 20;

    /** Creates the accounts. Idempotent. */
    void open() {
        List<Op> puts = IntStream.range(0, ACCOUNTS)
                .mapToObj(i -> Ops.put(key(i), Account.INITIAL.encode()))
                .toList();
        client.txn(List.of(Ops.hasRevision(key(0), 0)), puts, List.of()).join();
    }

    void transfer(Random random) {
        List<Change> accounts = audit();
        int first = random.nextInt(ACCOUNTS);
        Change from = accounts.get(first);
        Change to = accounts.get((first + 1 + random.nextInt(ACCOUNTS - 1)) % ACCOUNTS);
        int amount = 1 + random.nextInt(MAX_AMOUNT);
        List<Op> puts = List.of(
                Ops.put(from.key(), Account.parse(from.value()).plus(-amount).encode()),
                Ops.put(to.key(), Account.parse(to.value()).plus(amount).encode()));
        Workers.pause(random.nextInt(50)); // lets other transfers conflict
        TxnReply reply = client.txn(
                        List.of(Ops.hasRevision(from.key(), from.revision()), Ops.hasRevision(to.key(), to.revision())),
                        puts,
                        gets())
                .join();
        if (!reply.isSucceeded()) {
            checkTotal(accountsOf(reply), findings);
            findings.count(Findings.Counter.TRANSFER_CONFLICTS);
            return;
        }
        long revision = requireNonNull(reply.getResults()).get(0).getRevision();
        puts.forEach(put -> log.acknowledged(Change.of(put.getKey(), put.getValue(), revision)));
        findings.count(Findings.Counter.TRANSFERS);
    }

    /** Reads all accounts atomically, and checks their total. */
    List<Change> audit() {
        List<Change> accounts =
                accountsOf(client.txn(List.of(), gets(), List.of()).join());
        checkTotal(accounts, findings);
        return accounts;
    }

    static void checkTotal(List<Change> accounts, Findings findings) {
        long total = accounts.stream()
                .mapToLong(account -> Account.parse(account.value()).balance())
                .sum();
        long expected = ACCOUNTS * Account.INITIAL.balance();
        if (total != expected) {
            findings.fail("money is not conserved: the total is " + total + ", not " + expected + ", in " + accounts);
        }
    }

    private List<Change> accountsOf(TxnReply reply) {
        List<OpReply> results = requireNonNull(reply.getResults());
        return IntStream.range(0, ACCOUNTS)
                .mapToObj(i -> Change.of(
                        key(i).getBytes(UTF_8),
                        results.get(i).getValue(),
                        results.get(i).getRevision()))
                .toList();
    }

    private List<Op> gets() {
        return IntStream.range(0, ACCOUNTS).mapToObj(i -> Ops.get(key(i))).toList();
    }

    private String key(int account) {
        return Keys.of(group, "account/" + account);
    }
}
