package io.flotilla.rocksdb;

import static io.flotilla.rocksdb.Replica.key;
import static io.flotilla.rocksdb.Replica.noise;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BuiltinComparator;
import org.rocksdb.ChecksumType;
import org.rocksdb.CompactionStyle;
import org.rocksdb.DbPath;
import org.rocksdb.Env;
import org.rocksdb.HashLinkedListMemTableConfig;
import org.rocksdb.IndexType;
import org.rocksdb.LRUCache;
import org.rocksdb.Options;
import org.rocksdb.PlainTableConfig;
import org.rocksdb.RemoveEmptyValueCompactionFilter;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksMemEnv;

@Tag("slow")
class OptionsTest extends Replicas {
    private static Arguments option(String name, BiConsumer<Options, Path> adjust) {
        return Arguments.of(name, adjust);
    }

    static Stream<Arguments> accepted() {
        return Stream.of(
                option(
                        "fixed prefix",
                        (o, path) -> o.useFixedLengthPrefixExtractor(9).setMemtablePrefixBloomSizeRatio(0.1)),
                option("capped prefix", (o, path) -> o.useCappedPrefixExtractor(9)),
                option(
                        "hash index",
                        (o, path) -> o.useCappedPrefixExtractor(9)
                                .setTableFormatConfig(new BlockBasedTableConfig().setIndexType(IndexType.kHashSearch))),
                option(
                        "hash memtable",
                        (o, path) ->
                                o.useCappedPrefixExtractor(9).setMemTableConfig(new HashLinkedListMemTableConfig())),
                option("point lookups", (o, path) -> o.optimizeForPointLookup(8)),
                option("blobs", (o, path) -> o.setEnableBlobFiles(true)),
                option(
                        "universal",
                        (o, path) ->
                                o.setCompactionStyle(CompactionStyle.UNIVERSAL).setTtl(1)),
                option("mmap", (o, path) -> o.setAllowMmapWrites(true).setAllowMmapReads(true)),
                option("in place", (o, path) -> o.setInplaceUpdateSupport(true).setAllowConcurrentMemtableWrite(false)),
                option(
                        "write order",
                        (o, path) -> o.setUnorderedWrite(true)
                                .setTwoWriteQueues(true)
                                .setAllow2pc(true)),
                option(
                        "recovery",
                        (o, path) -> o.setBestEffortsRecovery(true)
                                .setParanoidChecks(false)
                                .setAvoidFlushDuringRecovery(true)),
                option("creation", (o, path) -> o.setErrorIfExists(true).setCreateIfMissing(false)),
                option(
                        "old WALs",
                        (o, path) ->
                                o.setRecycleLogFileNum(4).setWalTtlSeconds(600).setManualWalFlush(false)),
                option("row cache", (o, path) -> o.setRowCache(new LRUCache(1 << 20))),
                option("stored statistics", (o, path) -> o.setPersistStatsToDisk(true)));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("accepted")
    void scansHashesAndCheckpointsHaveEveryKey(String name, BiConsumer<Options, Path> adjust) throws Exception {
        Replica control = open("control");
        control.fill(1, 41, 100);
        RocksDbStores stores = stores(options -> adjust.accept(options, root));
        try (Replica first = open(stores, name)) {
            first.fill(1, 21, 100);
        }
        Replica replica = open(stores, name);
        replica.fill(21, 41, 100);
        replica.checkpoint(root.resolve("copy"));

        for (Replica each : List.of(replica, open(stores, "copy"))) {
            List<byte[]> backward = new ArrayList<>();
            each.update(store -> {
                assertThat(store.scan(key(0), key(99), 99)).hasSize(40);
                store.scanBackward(key(0), key(99), (key, value) -> backward.add(key));
            });
            assertThat(backward).hasSize(40);
            assertThat(each.count()).isEqualTo(40);
            assertThat(each.hash()).isEqualTo(control.hash());
            assertThat(each.adapter.warnings()).isEmpty();
        }
    }

    static Stream<Arguments> refused() {
        return Stream.of(
                option("dbPaths", (o, path) -> o.setDbPaths(List.of(new DbPath(path.resolve("other"), 1L << 40)))),
                option("cfPaths", (o, path) -> o.setCfPaths(List.of(new DbPath(path.resolve("other"), 1L << 40)))),
                option(
                        "FIFO",
                        (o, path) -> o.setCompactionStyle(CompactionStyle.FIFO).setMaxOpenFiles(-1)),
                option("compactionFilter", (o, path) -> o.setCompactionFilter(new RemoveEmptyValueCompactionFilter())),
                option("walFilter", (o, path) -> o.setWalFilter(WalSequence.replayAfter(0))),
                option("comparator", (o, path) -> o.setComparator(BuiltinComparator.REVERSE_BYTEWISE_COMPARATOR)),
                option(
                        "tableFormatConfig",
                        (o, path) -> o.useCappedPrefixExtractor(9)
                                .setAllowMmapReads(true)
                                .setTableFormatConfig(new PlainTableConfig())),
                option(
                        "checksumType",
                        (o, path) -> o.setTableFormatConfig(
                                new BlockBasedTableConfig().setChecksumType(ChecksumType.kNoChecksum))));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("refused")
    void unsafeOptionIsRefusedUnlessTheDatabaseExists(String name, BiConsumer<Options, Path> adjust) throws Exception {
        RocksDbStores stores = stores(options -> adjust.accept(options, root));
        assertThatThrownBy(() -> open(stores, "a"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(name);
        assertThat(root.resolve("a")).isEmptyDirectory();

        assertThat(openExisting(adjust).adapter.warnings())
                .singleElement()
                .asString()
                .contains(name);
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("accepted")
    void databaseThatWasWrittenWithAnOptionOpensAfterItsReset(String name, BiConsumer<Options, Path> adjust)
            throws Exception {
        Replica replica = openExisting(adjust);
        replica.fill(2, 3, 100);
        replica.checkpoint(root.resolve(name));
        assertThat(open(name).count()).isEqualTo(2);
    }

    /** Writes a database without the module's checks, as release 0.6 did, and opens it with them. */
    private Replica openExisting(BiConsumer<Options, Path> adjust) throws Exception {
        try (Options options = new Options()) {
            adjust.accept(options, root);
            options.setCreateIfMissing(true).setAllowConcurrentMemtableWrite(options.unorderedWrite());
            try (RocksDB db = RocksDB.open(options, root.resolve("a").toString())) {
                db.put(KeySpace.WHOLE.stored(key(1)), noise(1, 100));
            }
        }
        RocksDbStores stores = stores(options -> adjust.accept(options, root));
        Replica replica = reopen(stores, open(stores, "a"));
        replica.adapter.verify(() -> false);
        replica.update(store -> assertThat(store.get(key(1))).isEqualTo(noise(1, 100)));
        return replica;
    }

    @Test
    void closedOptionsAndAnEnvironmentInMemoryAreRefused() {
        Env memory = closeLater(new RocksMemEnv(Env.getDefault()));

        assertThatThrownBy(() -> open(stores(Options::close), "a")).hasMessageContaining("has closed them");
        assertThatThrownBy(() -> open(stores(options -> options.setEnv(memory)), "a"))
                .hasMessageContaining("option env");
    }

    @Test
    void rulesWereReviewedForThisVersionOfRocksDb() {
        assertThat(RocksDB.rocksdbVersion().toString())
                .as("review new options in CheckedOptions")
                .startsWith("11.14.");
    }
}
