package io.flotilla.example.chaos.service;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.example.documents.ShardedDocuments;
import io.flotilla.rocksdb.ReadView;
import io.flotilla.rocksdb.WriteView;
import io.flotilla.shards.Partition;
import io.flotilla.shards.PartitionCommand;
import io.flotilla.shards.PartitionMachine;
import io.flotilla.shards.PartitionReader;
import io.flotilla.statemachine.Result;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The shards of the chaos run. A command to a key that starts with {@link #PREFIX} leaves an index term, an event and a
 * timer, which emits a second event. It also pays one coin to an account, by a message. All other keys are documents.
 */
final class Reminders implements PartitionMachine {
    static final String PREFIX = "reminder/";
    static final String SET = "set";
    static final String FIRED = "fired";

    static final List<String> ACCOUNTS = List.of("account/0", "account/1", "account/2");
    static final List<String> TERMS = List.of("term 0", "term 1", "term 2", "term 3");

    private static final byte[] HISTORY = {};

    private final PartitionMachine documents = new ShardedDocuments();

    static String termOf(String key) {
        return TERMS.get(Math.floorMod(key.hashCode(), TERMS.size()));
    }

    static long coinsOf(byte @Nullable [] account) {
        return account == null ? 0 : Long.parseLong(new String(account, UTF_8));
    }

    /** Many timers are pending at any moment, and the longest outlast a restart. */
    static Duration delayOf(String key) {
        return Duration.ofMillis(Math.floorMod(key.hashCode() * 7_919L, 10_000));
    }

    @Override
    public Result update(PartitionCommand command, WriteView view) throws Exception {
        Partition partition = Partition.of(view);
        String key = partition.keyText();
        if (ACCOUNTS.contains(key)) {
            partition.put(
                    HISTORY, Long.toString(coinsOf(partition.get(HISTORY)) + 1).getBytes(UTF_8));
            return Result.NONE;
        } else if (!key.startsWith(PREFIX)) {
            return documents.update(command, view);
        }
        partition.index(termOf(key));
        partition.send(
                ACCOUNTS.get(Math.floorMod(key.hashCode(), ACCOUNTS.size())).getBytes(UTF_8), new byte[0]);
        partition.setTimer(FIRED, delayOf(key));
        return Result.of(note(partition, SET));
    }

    @Override
    public void onTimer(String name, Partition partition) {
        note(partition, name);
    }

    /** A reminder answers with all that has happened to it, so a repetition shows. */
    @Override
    public byte @Nullable [] lookup(byte[] query, ReadView partition) throws Exception {
        String key = PartitionReader.of(partition).keyText();
        return key.startsWith(PREFIX) || ACCOUNTS.contains(key)
                ? partition.get(HISTORY)
                : documents.lookup(query, partition);
    }

    private static byte[] note(Partition partition, String what) {
        byte[] before = partition.get(HISTORY);
        byte[] history = (before == null ? what : new String(before, UTF_8) + " " + what).getBytes(UTF_8);
        partition.put(HISTORY, history);
        partition.emit(what.getBytes(UTF_8));
        return history;
    }
}
