package io.flotilla.example.kv.store;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.statemachine.testkit.CommandList;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RaiseRevisionsTest {
    private static final long OFFSET = 1L << 40;
    private static final byte[] RAISE = new RaiseRevisions(1, OFFSET).encode();

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4})
    void laterWritesAndThoseThatWereNotCommittedGetNewRevisions(int firstBatch, @TempDir Path directory)
            throws Exception {
        List<byte[]> log = List.of(put(1), put(2), RAISE, put(4), put(5));
        try (KvStore store = KvStore.open(directory, "test")) {
            apply(store, log.subList(0, firstBatch));
            store.flush();
            apply(store, log.subList(firstBatch, log.size()));

            assertThat(List.of(revision(store, 1), revision(store, 2), revision(store, 4)))
                    .containsExactly(1L, OFFSET + 3, OFFSET + 4);
            Changes changes = store.history().ofReplica(1).read(3, 4, new KeyFilter(new byte[0], false), 1000);
            assertThat(Changes.decode(requireNonNull(changes).encode()).list())
                    .singleElement()
                    .returns(4L, Change::index)
                    .returns(OFFSET + 4, Change::revision);
        }
    }

    @Test
    void offsetSurvivesARestartAndASnapshotAndGrowsWithEachRepair(@TempDir Path directory) throws Exception {
        ByteArrayOutputStream snapshot = new ByteArrayOutputStream();
        try (KvStore store = KvStore.open(directory.resolve("a"), "test")) {
            apply(store, List.of(RAISE));
        }
        try (KvStore store = KvStore.open(directory.resolve("a"), "test")) {
            store.save(store.prepareSnapshot(1), snapshot, () -> false);
        }
        try (KvStore store = KvStore.open(directory.resolve("b"), "test")) {
            store.recover(1, new ByteArrayInputStream(snapshot.toByteArray()), () -> false);
            apply(store, List.of(put(2), new RaiseRevisions(2, OFFSET).encode(), put(4)));

            assertThat(revision(store, 2)).isEqualTo(OFFSET + 2);
            assertThat(revision(store, 4)).isEqualTo(OFFSET + (1L << 32) + 4);
        }
    }

    @Test
    void laterRepairExceedsOneThatItHasMissedAndAnyClockIsSafe() {
        Instant now = Instant.parse("2027-01-01T00:00:00Z");

        assertThat(RaiseRevisions.at(now.plusSeconds(3600), 0).offsetAfter(0))
                .isGreaterThan(RaiseRevisions.at(now, 0).offsetAfter(0) + 3600 * 50_000L);
        assertThat(RaiseRevisions.at(Instant.EPOCH, 0).offsetAfter(0)).isEqualTo(1L << 52);
        assertThat(RaiseRevisions.at(Instant.MAX, 0).offsetAfter(0)).isLessThan(1L << 53);
    }

    @Test
    void manyRestoresAndRepairsRiseWithTheClockAndStayExactAsJsonNumbers() {
        Instant now = Instant.parse("2027-01-01T00:00:00Z");
        long revision = 15L << 48;
        for (int i = 0; i < 100_000; i++) {
            long index = i % 2 == 0 ? revision : 1; // the newest backup, or an old one
            long next = index + RaiseRevisions.at(now.plusSeconds(i), index).offsetAfter(0);
            assertThat(next).isGreaterThan(revision).isLessThan(1L << 53);
            revision = next + 500_000;
        }
    }

    @Test
    void survivorsOfARecentlyRepairedGroupGetOffsetsInTheOrderOfTheirRepairs() {
        Instant now = Instant.parse("2027-01-01T00:00:00Z");
        long shared = RaiseRevisions.at(now, 0).offsetAfter(0);

        long first = RaiseRevisions.at(now.plusSeconds(600), 0).offsetAfter(shared);
        long second = RaiseRevisions.at(now.plusSeconds(1200), 0).offsetAfter(shared);

        assertThat(first).isGreaterThan(shared + 600 * 50_000L);
        assertThat(second).isGreaterThan(first + 600 * 50_000L);
    }

    @Test
    void formatsAreFixed() {
        assertThat(HexFormat.of().formatHex(RAISE)).isEqualTo("0105" + "0000000000000001" + "0000010000000000");
        assertThat(HexFormat.of().formatHex(new GroupRecord(1, 2, 3, 4, 5).encode()))
                .isEqualTo("0300000001" + "%016x%016x%016x%016x".formatted(2, 3, 4, 5));
    }

    private static byte[] put(int key) {
        return KvCommand.put(new byte[] {(byte) key}, new byte[1]).encode();
    }

    private static void apply(KvStore store, List<byte[]> commands) throws KvStoreException {
        new KvStateMachine(store, 1).update(new CommandList(store.appliedIndex(1) + 1, commands));
    }

    private static long revision(KvStore store, int key) throws KvStoreException {
        return store.get(1, new byte[] {(byte) key}).revision();
    }
}
