package io.flotilla.sim.work;

import io.flotilla.sim.SeededNumbers;
import io.flotilla.statemachine.StorageFullException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The disk of one on-disk state machine: an append-only file of records. Writes survive a kill. A power failure keeps
 * the synced records and a random prefix of the rest. That can be followed by a torn or garbage record, and then by
 * more, even intact ones. The state machine must detect the first damaged record, and {@link #cut} the file there when
 * it opens.
 *
 * <pre>
 *   synced ── kept by chance ── torn │ garbage │ whole …
 * </pre>
 */
public final class MachineDisk {
    /**
     * A record of the file.
     *
     * @param index of the command
     * @param bytes of the command
     */
    @SuppressWarnings("ArrayRecordComponent") // a carrier, never compared
    public record Entry(long index, byte[] bytes) {}

    private static final int MOST_BROKEN = 3;

    private final BooleanSupplier full;
    private final BooleanSupplier fails;
    private final List<Entry> entries = new ArrayList<>();
    private int synced;
    private long syncs;

    /**
     * Whether a sync has failed. The page cache then treats the lost pages as clean, so later syncs do not persist
     * them.
     */
    private boolean failed;
    /** The position of the first record that a power failure damaged; -1 if there is none, or it was cut off. */
    private int broken = -1;

    private boolean storesElsewhere;
    private @Nullable Path directory;

    /**
     * Creates an empty disk.
     *
     * @param full while true, syncs fail for lack of space, and the writes stay pending
     * @param fails called before each sync; true makes it fail
     */
    public MachineDisk(BooleanSupplier full, BooleanSupplier fails) {
        this.full = full;
        this.fails = fails;
    }

    /**
     * Returns a real directory of this disk, for a state machine that stores no records here. The first call creates it
     * in {@code root}, which must exist. A wiped disk has a new one. The directory keeps every write through a power
     * failure.
     */
    public Path directoryIn(Path root) {
        if (directory == null) {
            try {
                directory = Files.createTempDirectory(root, "disk");
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        return directory;
    }

    /** Called when an on-disk state machine has applied commands. */
    void onUpdated() {
        storesElsewhere |= entries.isEmpty();
    }

    /** Whether the state machine has applied commands without storing a record here. */
    public boolean storesElsewhere() {
        return storesElsewhere;
    }

    /** Appends a record. */
    public void append(long index, byte[] bytes) {
        entries.add(new Entry(index, bytes));
    }

    /** Truncates the file to its first {@code count} records. */
    public void cut(int count) {
        entries.subList(count, entries.size()).clear();
        broken = -1;
    }

    /** Keeps only the oldest {@code percent} percent of the records. */
    public void keep(long percent) {
        cut((int) ((broken >= 0 ? broken : entries.size()) * percent / 100));
        synced = Math.min(synced, entries.size());
    }

    /** Everything written so far survives a power failure. */
    public void sync() throws IOException, StorageFullException {
        syncs++;
        if (full.getAsBoolean()) {
            throw new StorageFullException("the simulated disk is full", new IOException("no space"));
        }
        if (fails.getAsBoolean()) {
            failed = true;
            throw new IOException("the simulated disk failed");
        }
        if (!failed) {
            synced = entries.size();
        }
    }

    /** True if it has anything that survives a power failure. */
    public boolean holdsSynced() {
        return synced > 0;
    }

    /** The number of sync calls. */
    public long syncs() {
        return syncs;
    }

    /** Called when the process ends. The data that a failed sync lost is then gone. */
    public void release(SeededNumbers numbers) {
        if (failed) {
            crash(numbers);
        }
    }

    /** All records, in order. */
    public List<Entry> entries() {
        return entries;
    }

    /** Index of the last record; 0 for none. */
    public long lastIndex() {
        return entries.isEmpty() ? 0 : entries.get(entries.size() - 1).index();
    }

    /** Simulates a power failure. */
    public void crash(SeededNumbers numbers) {
        failed = false;
        if (broken >= 0) {
            cut(broken); // it was not opened since the last power failure
        }
        int kept = synced + (int) numbers.below(entries.size() - synced + 1);
        SeededNumbers tail = new SeededNumbers(entries.size() * 31L + kept);
        for (int i = kept; i < entries.size(); i++) {
            boolean first = i == kept;
            entries.set(i, left(entries.get(i), tail, first));
        }
        int left = kept + (int) tail.below(Math.min(MOST_BROKEN, entries.size() - kept) + 1);
        entries.subList(left, entries.size()).clear();
        broken = left > kept ? kept : -1;
        synced = kept;
    }

    /** The remains of an unsynced record: torn, garbage or intact. */
    private static Entry left(Entry written, SeededNumbers chance, boolean broken) {
        byte[] bytes = written.bytes();
        int half = (int) chance.below(bytes.length + 1L);
        return switch ((int) chance.below(broken ? 2 : 3)) {
            case 0 -> new Entry(written.index(), Arrays.copyOf(bytes, half == bytes.length ? 0 : half));
            case 1 -> {
                byte[] garbage = bytes.clone();
                for (int i = half; i < garbage.length; i++) {
                    garbage[i] = (byte) chance.nextLong();
                }
                yield new Entry(chance.nextLong(), garbage);
            }
            default -> written;
        };
    }
}
