package io.flotilla.example.kv.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.statemachine.testkit.CommandList;
import io.flotilla.statemachine.testkit.SmallDisk;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A backup reads one state, and a slow client does not make the state file grow. */
@Tag("slow")
class BackupSourceTest {
    private static final int VALUE_BYTES = 400_000;
    private static final int KEYS = 5;

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit before each test
    Path directory;

    @Test
    void everyKeyIsFollowedByTheSameItemsDuringAndAfterTheCopy() throws Exception {
        try (KvStore store = KvStore.open(directory, "test");
                BackupSource source = fillAndCapture(store, directory)) {
            overwrite(store);
            do {
                assertOriginalState(source);
            } while (source.copyNextPage());
            assertOriginalState(source);
            assertThat(directory).isDirectoryNotContaining("glob:**.tmp");
        }
    }

    @Test
    void moreGroupsThanLmdbHasReadersShareOneStateAndOneCopy() throws Exception {
        int groups = 2 * KvEnvironment.MAX_READERS;
        try (KvStore store = KvStore.open(directory, "test")) {
            Map<Long, Long> nowMs = new TreeMap<>();
            for (long group = 0; group < groups; group++) {
                putNumber(store, group, group);
                nowMs.put(group, 0L);
                if (group == groups / 2) {
                    store.flush();
                }
            }
            try (BackupSource source = new BackupSource(store, nowMs, directory)) {
                for (long group = 0; group < groups; group++) {
                    putNumber(store, group, -1);
                }
                store.flush();
                for (long group = 0; group < groups; group++) {
                    assertThat(source.read(group, new byte[0]).items())
                            .singleElement()
                            .returns(
                                    Long.toString(group),
                                    item -> new String(item.value().value(), UTF_8));
                    assertThat(source.finish(group)).isEqualTo(group == groups - 1);
                    source.copyNextPage();
                    source.copyNextPage(); // overtakes the reads
                }
            }
        }
    }

    private static void putNumber(KvStore store, long group, long number) throws KvStoreException {
        byte[] put = KvCommand.put(new byte[] {1}, Long.toString(number).getBytes(UTF_8))
                .encode();
        new KvStateMachine(store, group).update(new CommandList(store.appliedIndex(group) + 1, List.of(put)));
    }

    @Test
    void emptyGroupHasOneEmptyPage() throws Exception {
        try (KvStore store = KvStore.open(directory, "test");
                BackupSource source = new BackupSource(store, Map.of(1L, 0L), directory)) {
            assertThat(source.copyNextPage()).isFalse();
            assertThat(source.read(1, new byte[0])).isEqualTo(new KvPage(List.of(), false));
        }
    }

    @Test
    void copiedBackupLetsTheStoreReuseItsPages() throws Exception {
        try (KvStore store = KvStore.open(directory, "test");
                BackupSource source = fillAndCapture(store, directory)) {
            while (source.copyNextPage()) {
                source.limitGrowth();
            }
            for (int round = 0; round < 12; round++) {
                overwrite(store);
            }
            assertThat(store.usage().fileBytes()).isLessThan(6L * KEYS * VALUE_BYTES);
            assertOriginalState(source);
        }
    }

    @Test
    void backupWithoutSpaceForACopyWorksUntilTheFileHasGrownTooMuch() throws Exception {
        try (SmallDisk disk = SmallDisk.mount(directory, 240);
                KvStore store = KvStore.open(disk.path(), "test");
                BackupSource source = fillAndCapture(store, disk.path())) {
            assertThat(source.copyNextPage()).isFalse();
            source.limitGrowth();
            assertOriginalState(source);
            for (int round = 0; round < 50; round++) {
                overwrite(store);
                source.limitGrowth();
            }
            assertThat(store.usage().fileBytes()).isLessThan(BackupSource.MAX_GROWTH_BYTES + 4L * KEYS * VALUE_BYTES);
            assertThatThrownBy(() -> source.read(1, new byte[0]))
                    .isInstanceOf(KvStoreException.class)
                    .hasMessageContainingAll("must stay free", "start it again");
        }
    }

    @Test
    void copyIsDeletedWhenTheDiskFills() throws Exception {
        try (SmallDisk disk = SmallDisk.mount(directory, 300);
                KvStore store = KvStore.open(disk.path(), "test");
                BackupSource source = fillAndCapture(store, disk.path())) {
            while (source.copyNextPage()) {
                source.limitGrowth();
            }
            for (int i = 0; i < 20; i++) {
                Files.write(disk.path().resolve("other" + i), new byte[10 << 20]);
            }
            long freeBytes = disk.path().toFile().getUsableSpace();
            source.limitGrowth();
            assertThat(disk.path().toFile().getUsableSpace()).isGreaterThan(freeBytes);
            assertThatThrownBy(() -> source.read(1, new byte[0])).hasMessageContaining("of the disk are free");
        }
    }

    private static BackupSource fillAndCapture(KvStore store, Path directory) throws KvStoreException {
        overwrite(store);
        return new BackupSource(store, Map.of(1L, 0L), directory);
    }

    private static void overwrite(KvStore store) throws KvStoreException {
        for (int key = 1; key <= KEYS; key++) {
            byte[] put = KvCommand.put(new byte[] {(byte) key}, new byte[VALUE_BYTES])
                    .encode();
            new KvStateMachine(store, 1).update(new CommandList(store.appliedIndex(1) + 1, List.of(put)));
        }
        store.flush();
    }

    /** Downloads from every key on. In the original state, each key's revision is its number. */
    private static void assertOriginalState(BackupSource source) throws KvStoreException {
        for (int after = 0; after <= KEYS; after++) {
            KvPage page = source.read(1, after == 0 ? new byte[0] : new byte[] {(byte) after});
            List<KvPage.Item> items = new ArrayList<>(page.items());
            while (page.more()) {
                page = source.read(1, page.lastKey());
                items.addAll(page.items());
            }
            assertThat(items).hasSize(KEYS - after);
            for (int i = 0; i < items.size(); i++) {
                assertThat(items.get(i).value()).isEqualTo(new KvValue(new byte[VALUE_BYTES], after + i + 1L));
            }
        }
    }
}
