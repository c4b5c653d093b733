package io.flotilla.shards;

import static io.flotilla.shards.Lists.bytes;
import static io.flotilla.shards.ShardStage.TIMEOUT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.rocksdb.ReadView;
import io.flotilla.shards.client.ShardCalls;
import io.flotilla.shards.client.StatusReader;
import io.flotilla.shards.format.Origin;
import io.flotilla.shards.format.Ranges;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.format.ShardState;
import io.flotilla.shards.machine.MemoryStore;
import io.flotilla.shards.partition.HiddenKeys;
import io.flotilla.shards.partition.PartitionView;
import io.flotilla.shards.partition.StoredMessage;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Transfers between {@link Accounts}, and the invariants of messages. A quorum repair may lose or repeat messages, so
 * each repair opens a new generation of accounts, and only the newest generation is checked.
 */
final class Bank implements Accounts.Observer {
    static final String ONCE = "no message applies twice";
    static final String IN_ORDER = "no message is lost or overtaken";
    static final String TOTAL = "the bank's total never changes";
    static final String CUT = "a backup is a consistent cut";
    static final String NO_IDS_LEFT = "only a repair leaves ids";
    static final String WARNS = "status warns after a repair";

    private static final int ACCOUNTS = 10;
    private static final List<String> REFUSED = List.of("$limit ", "$garbled ", "$reject ", "$refund ");

    private final ShardStage cluster;
    private final SplittableRandom random;
    private final Consumer<String> count;
    private final List<String> violations = new ArrayList<>();
    private int generation;

    /** Call it after the stage has its other state machine. */
    Bank(ShardStage cluster, SplittableRandom random, Consumer<String> count) {
        this.cluster = cluster;
        this.random = random;
        this.count = count;
        Supplier<PartitionMachine> others = cluster.machines;
        cluster.machines = () -> new Accounts(others.get(), this);
    }

    /** The bank of a cluster that is restored from a backup of this one. */
    Bank continueIn(ShardStage restored) {
        Bank next = new Bank(restored, random.split(), count);
        next.generation = generation;
        return next;
    }

    /** Starts a few transfers from one account, so that a pair often has several messages pending. */
    void transfer(Shards shards) {
        String from = anyAccount();
        String to = anyAccount();
        for (int left = 1 + random.nextInt(3); left > 0; left--) {
            int choice = random.nextInt(14);
            String command = (choice < REFUSED.size() ? REFUSED.get(choice) : "$pay ") + (1 + random.nextInt(1_000_000))
                    + " " + to + (choice == REFUSED.size() ? " " + anyAccount() : "");
            var unused = shards.propose(bytes(from), bytes(command), ShardRun.SHORT);
        }
    }

    void onRepair() {
        generation++;
    }

    @Override
    public void onCredit(String from, String to, long number, long expected) {
        count.accept("message");
        if (number != expected && isCurrent(to)) {
            violations.add((number < expected ? ONCE : IN_ORDER) + ", but " + to + " gets credit " + number + " of "
                    + from + " in place of " + expected);
        }
    }

    @Override
    public void onRefund() {
        count.accept("returned message");
    }

    @Override
    public boolean onRejection(boolean refunds) {
        count.accept(
                !cluster.receiverHasFormat4
                        ? "rejection below format 4"
                        : refunds ? "refunding rejection" : "rejected message");
        return cluster.receiverHasFormat4;
    }

    void check() {
        assertThat(violations.stream().limit(1)).isEmpty();
    }

    /** Adds the balances and the messages that have not arrived. */
    void checkCut(List<MemoryStore> groups) {
        check();
        Map<Origin, Long> pending = new HashMap<>();
        Set<Origin> applied = new HashSet<>();
        long total = 0;
        for (MemoryStore group : groups) {
            for (ReadView.Entry row : hiddenRows(group)) {
                if (HiddenKeys.kind(row.key()) == HiddenKeys.MESSAGE && isCurrent(row)) {
                    StoredMessage message = StoredMessage.decode(row.value());
                    pending.put(message.id(), message.released() ? 0 : Accounts.amountOf(message.payload()));
                } else if (HiddenKeys.kind(row.key()) == HiddenKeys.RECEIPT && row.value().length == 0) {
                    applied.add(Origin.read(ByteBuffer.wrap(row.key(), row.key().length - Origin.BYTES, Origin.BYTES)));
                }
            }
            for (String account : accounts()) {
                long hash = RowKeys.hash(bytes(account));
                if (group.state().owns(hash)) {
                    total += Accounts.rowsOf(
                                    Accounts.describe(new PartitionView(group, RowKeys.prefix(hash, bytes(account)))))
                            .getOrDefault(Accounts.BALANCE, 0L);
                }
            }
        }
        pending.keySet().removeAll(applied);
        assertThat(total + pending.values().stream().mapToLong(Long::longValue).sum())
                .as(CUT)
                .isZero();
        count.accept("consistent cut");
    }

    /**
     * Call it after the reconciliation that follows a repair.
     *
     * @param affectsKeys false if the repaired groups had given all keys to healthy ones, and have stayed retired
     */
    void acknowledgeRepair(boolean affectsKeys) {
        ShardStatus status = cluster.awaitSettled();
        if (status.groups().stream()
                        .anyMatch(group -> cluster.await(
                                        new ShardCalls(cluster.stage.host("h1"), TIMEOUT).report(group.id()))
                                .usesMessages())
                && affectsKeys) {
            assertThat(status.warnings()).as(WARNS).contains(StatusReader.MESSAGES_IN_DOUBT);
            count.accept("warning after a repair");
        }
        assertThat(cluster.await(cluster.on("h1").acknowledgeRepair(TIMEOUT)).warnings())
                .isEmpty();
    }

    /** Call it without faults and load. It waits until all messages have arrived. */
    void audit() {
        long endMs = cluster.stage.nowMs() + 60_000;
        while (leftOver().stream().anyMatch(row -> isCurrent(row) || HiddenKeys.kind(row.key()) == HiddenKeys.MESSAGE)
                && cluster.stage.nowMs() < endMs) {
            cluster.stage.runFor(1_000);
        }
        check();
        Map<String, Map<String, Long>> books = new TreeMap<>();
        for (String account : accounts()) {
            books.put(
                    account,
                    Accounts.rowsOf(Objects.requireNonNull(
                            cluster.await(cluster.on("h2").read(bytes(account), new byte[1], TIMEOUT)))));
        }
        books.forEach((from, sender) ->
                books.forEach((to, receiver) -> assertThat(receiver.get(Accounts.RECEIVED + from))
                        .as("%s from %s to %s", IN_ORDER, from, to)
                        .isEqualTo(sender.get(Accounts.SENT + to))));
        assertThat(books.values().stream()
                        .mapToLong(rows -> rows.getOrDefault(Accounts.BALANCE, 0L))
                        .sum())
                .as(TOTAL)
                .isZero();
        assertThat(books.values())
                .as("each refused message returns once")
                .allMatch(rows -> rows.getOrDefault(Accounts.OPEN_RETURNS, 0L) == 0);
        assertThat(leftOver())
                .as(NO_IDS_LEFT)
                .allMatch(row -> !isCurrent(row) && HiddenKeys.kind(row.key()) == HiddenKeys.RECEIPT);
    }

    /** The messages, release records and receipts of all groups. */
    private List<ReadView.Entry> leftOver() {
        return cluster.awaitSettled().groups().stream()
                .map(group -> cluster.await(
                        cluster.stage.host("h1").query(group.id(), new byte[] {ObservedMachine.DUMP}, TIMEOUT)))
                .flatMap(dump -> hiddenRows(MemoryStore.decode(Objects.requireNonNull(dump))).stream())
                .filter(row -> HiddenKeys.kind(row.key()) >= HiddenKeys.MESSAGE)
                .toList();
    }

    private static List<ReadView.Entry> hiddenRows(MemoryStore group) {
        ShardState state = group.state();
        return group.scan(RowKeys.start(0), RowKeys.start(Ranges.END), Integer.MAX_VALUE).stream()
                .filter(row -> HiddenKeys.isHidden(row.key()) && state.owns(RowKeys.hashOf(row.key())))
                .toList();
    }

    private List<String> accounts() {
        return IntStream.range(0, ACCOUNTS)
                .mapToObj(i -> "$" + generation + "-" + i)
                .toList();
    }

    private String anyAccount() {
        return "$" + generation + "-" + random.nextInt(ACCOUNTS);
    }

    private boolean isCurrent(ReadView.Entry hidden) {
        return isCurrent(new String(HiddenKeys.routingKey(hidden.key()), UTF_8));
    }

    private boolean isCurrent(String account) {
        return account.startsWith("$" + generation + "-");
    }
}
