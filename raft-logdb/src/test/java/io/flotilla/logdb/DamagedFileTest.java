package io.flotilla.logdb;

import static io.flotilla.testkit.Logs.append;
import static io.flotilla.testkit.Logs.batch;
import static io.flotilla.testkit.Logs.large;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.logdb.journal.Compactor;
import io.flotilla.logdb.wal.WalStore;
import io.flotilla.logdb.workload.StoreText;
import io.flotilla.model.ReplicaKey;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbException;
import io.flotilla.spi.LogDbException.Reason;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * LMDB believes its pages, and ends the process over some that cannot be. A damaged store is read as it was, refused in
 * words, or not at all: never as something else.
 */
@Tag("long")
class DamagedFileTest {
    private static final int PAGE_BYTES = 4096;
    private static final int PAGES = 10;

    /**
     * The flags, both bytes of the number of keys, the offsets of the first two keys, and the middle of the page's
     * data.
     */
    private static final int[] OFFSETS = {10, 12, 13, 16, 18, 2_000};

    /** Four keys more or fewer, where it is the number of keys. */
    private static final int FLIPPED = 8;

    private static final String FOUND = "found: ";
    private static final String SAME = "as it was";

    @Test
    void damagedPageNeverYieldsWrongData(@TempDir Path directory) throws Exception {
        List<String> said = new ArrayList<>();
        while (said.size() < PAGES * OFFSETS.length) {
            Process child = SavingChild.start(
                    SavingChild.reportingTo(directory),
                    DamagedFileTest.class,
                    directory.toString(),
                    Integer.toString(said.size()));
            try (BufferedReader lines = child.inputReader()) {
                lines.lines().filter(line -> line.startsWith(FOUND)).forEach(said::add);
            }
            if (child.waitFor() != 0) {
                said.add("nothing: LMDB ended the process");
            }
        }
        assertThat(said)
                .contains(FOUND + SAME)
                .contains(FOUND + Reason.CORRUPT)
                .doesNotContain(FOUND + "something else");
    }

    /** Damages a copy of a store at each offset in turn, from that number on, and prints each result. */
    public static void main(String[] arguments) throws IOException, LogDbException {
        Path sound = Path.of(arguments[0]).resolve("sound");
        Path damaged = Files.createDirectories(Path.of(arguments[0]).resolve("damaged"));
        if (!Files.exists(sound)) {
            fill(sound);
        }
        String expected;
        try (LogDb db = open(sound)) {
            expected = StoreText.of(db);
        }
        byte[] file = Files.readAllBytes(sound.resolve("data.mdb"));
        for (int i = Integer.parseInt(arguments[1]); i < PAGES * OFFSETS.length; i++) {
            int at = i / OFFSETS.length * PAGE_BYTES + OFFSETS[i % OFFSETS.length];
            file[at] ^= FLIPPED;
            Files.write(damaged.resolve("data.mdb"), file);
            System.out.println(FOUND + compare(damaged, expected));
            file[at] ^= FLIPPED;
        }
    }

    private static void fill(Path store) throws LogDbException {
        ReplicaKey key = new ReplicaKey(1, 1);
        try (LogDb db = open(store)) {
            for (int i = 1; i <= 60; i++) {
                db.save(batch(append(key, i, large(key, i, 1, i * 50))));
            }
        }
    }

    /** Without WAL files: damage to those is for other tests. */
    private static LogDb open(Path store) throws LogDbException {
        return LmdbLogDb.open(store, LmdbStore.MAP_BYTES, Compactor.Effort.DEFAULT, WalStore.Limits.NO_FILES);
    }

    private static String compare(Path store, String expected) {
        try (LogDb db = open(store)) {
            return StoreText.of(db).equals(expected) ? SAME : "something else";
        } catch (LogDbException e) {
            return e.reason().toString();
        }
    }
}
