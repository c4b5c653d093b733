package io.flotilla.shards;

import static io.flotilla.shards.Lists.bytes;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.rocksdb.ReadView;
import io.flotilla.rocksdb.WriteView;
import io.flotilla.statemachine.Result;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.IntConsumer;

/**
 * {@link Lists}, in which an item that starts with {@code f} also sets a timer, emits an event and changes the index
 * terms. One that starts with {@code x} does the same, and then throws. Some first clear their partition, and
 * write only its rows back.
 *
 * @param onTimer gets the item of each timer that fires
 * @param onClear gets the number of rows that a {@link Partition#clear} has left
 * @param onDate gets each item and timer that must ask for the date, after its writes
 * @param echoes whether the service uses format 3: dates, sort keys, and second timers, whose order a move then keeps
 */
record FeatureLists(Consumer<String> onTimer, IntConsumer onClear, BiConsumer<String, Partition> onDate, boolean echoes)
        implements PartitionMachine {
    /** The query for what has become of the timers: {@code item=fired;} or {@code item=cancelled;} for each end. */
    static final byte[] TIMERS = {1};
    /** The query for the list, which throws for the keys that {@link #failsQuery} names. */
    static final byte[] FAILING = {3};
    /** Every key with such an item has this term. */
    static final String ANY = "any";

    static final long REJECTED = -1;

    private static final byte[] LAST = {2};

    static boolean usesFeatures(String item) {
        return item.startsWith("f") || item.startsWith("x");
    }

    static boolean failsQuery(String key) {
        return key.endsWith("7");
    }

    static long delayMs(String item) {
        return numberOf(item) * 7_919 % (numberOf(item) % 3 == 0 ? 20_000 : 2_000);
    }

    /** The term that a key has while this is its last item with features. */
    static String termOf(String item) {
        return "parity " + numberOf(item) % 2;
    }

    /** It depends on the whole list, so an item that a repair has moved to another place has another event. */
    static String eventOf(String list, String item) {
        return item + list.hashCode();
    }

    /** The name of a timer that is due just after the item's own, and sorts before it. */
    static String echoOf(String item) {
        return "echo " + item;
    }

    static boolean isEcho(String name) {
        return name.startsWith("echo ");
    }

    static String eventOfTimer(String item) {
        return item + "fired";
    }

    @Override
    public Result update(PartitionCommand command, WriteView view) {
        String item = new String(command.payload(), UTF_8);
        boolean clears = usesFeatures(item) && numberOf(item) % 11 == 0;
        if (clears) {
            clear(Partition.of(view));
        }
        Result result = new Lists().update(command, view);
        if (usesFeatures(item)) {
            Partition partition = Partition.of(view);
            byte[] stored = partition.get(LAST);
            if (stored != null && !clears) {
                String last = new String(stored, UTF_8);
                partition.unindex(termOf(last));
                if (numberOf(item) % 5 == 0 && partition.cancelTimer(last)) {
                    note(partition, last + "=cancelled;");
                }
            }
            partition.put(LAST, bytes(item));
            partition.index(ANY);
            partition.index(termOf(item));
            partition.setTimer(item, Duration.ofMillis(delayMs(item)));
            if (echoes && numberOf(item) % 2 == 0) {
                partition.setTimer(echoOf(item), Duration.ofMillis(delayMs(item) + 2));
            }
            partition.emit(bytes(eventOf(new String(lookup(new byte[0], view), UTF_8), item)));
            if (echoes) {
                SortedSearches.index(partition, item);
                onDate.accept(item, partition);
            }
            if (item.startsWith("x")) {
                throw new ArithmeticException("rejected");
            }
        }
        return result;
    }

    @Override
    public Result compensate(PartitionCommand command, Exception failure, Partition partition) throws Exception {
        if (failure instanceof ArithmeticException) {
            return Result.of(REJECTED);
        }
        throw failure;
    }

    @Override
    public void onTimer(String item, Partition partition) {
        note(partition, item + "=fired;");
        if (!isEcho(item)) {
            onTimer.accept(item);
            partition.emit(bytes(eventOfTimer(item)));
            if (echoes) {
                onDate.accept(item, partition);
            }
        }
    }

    @Override
    public byte[] lookup(byte[] query, ReadView partition) {
        boolean failing = Arrays.equals(query, FAILING);
        if (failing && failsQuery(PartitionReader.of(partition).keyText())) {
            throw new IllegalStateException("a bug in a query");
        } else if (failing || query.length == 0) {
            return new Lists().lookup(query, partition);
        }
        byte[] notes = partition.get(TIMERS);
        return notes == null ? new byte[0] : notes;
    }

    static List<String> itemsWithFeatures(String list) {
        return ListHistory.items(list).stream()
                .filter(FeatureLists::usesFeatures)
                .toList();
    }

    /** It notes the cancelled timers by its own records, so a timer that survives ends twice. */
    private void clear(Partition partition) {
        List<ReadView.Entry> rows = partition.scan(new byte[0], null, Integer.MAX_VALUE);
        partition.clear();
        onClear.accept(partition.scan(new byte[0], null, Integer.MAX_VALUE).size());
        rows.forEach(row -> partition.put(row.key(), row.value()));
        String notes = new String(lookup(TIMERS, partition), UTF_8);
        itemsWithFeatures(new String(lookup(new byte[0], partition), UTF_8)).stream()
                .filter(item -> !notes.contains(item + "="))
                .forEach(item -> note(partition, item + "=cancelled;"));
    }

    private void note(Partition partition, String end) {
        partition.put(TIMERS, bytes(new String(lookup(TIMERS, partition), UTF_8) + end));
    }

    private static long numberOf(String item) {
        return Long.parseLong(item.substring(1, item.length() - 1));
    }
}
