package io.flotilla.rocksdb;

import java.util.List;
import java.util.stream.Stream;
import org.rocksdb.AbstractComparator;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BuiltinComparator;
import org.rocksdb.ChecksumType;
import org.rocksdb.CompactionStyle;
import org.rocksdb.Filter;
import org.rocksdb.Options;
import org.rocksdb.RocksMemEnv;
import org.rocksdb.SkipListMemTableConfig;
import org.rocksdb.WALRecoveryMode;

/**
 * Options that the application adjusts, and the rules that keep them from making replicas differ. The rules cover all
 * setters of {@link Options} in RocksDB 11.14, so review them when RocksDB is upgraded. The manual lists them.
 */
final class CheckedOptions extends Options {
    /** RocksDB has no getter for the comparator. */
    private boolean bytewise = true;

    private boolean ignoresFilters;

    /** It is closed with these options. */
    final SpaceLimit spaceLimit = new SpaceLimit(this);

    @Override
    public void close() {
        spaceLimit.close();
        super.close();
    }

    @Override
    public Options setComparator(BuiltinComparator comparator) {
        bytewise = comparator == BuiltinComparator.BYTEWISE_COMPARATOR;
        return super.setComparator(comparator);
    }

    @Override
    public Options setComparator(AbstractComparator comparator) {
        bytewise = false;
        return super.setComparator(comparator);
    }

    /** Makes the database neither read nor write Bloom filters. */
    void ignoreFilters() {
        ignoresFilters = true;
        if (tableFormatConfig() instanceof BlockBasedTableConfig table) {
            Filter filter = table.filterPolicy();
            setTableFormatConfig(table.setFilterPolicy(null));
            table.setFilterPolicy(filter); // the application may use its configuration again
        }
    }

    static boolean ignoresFilters(Options options) {
        return options instanceof CheckedOptions checked && checked.ignoresFilters;
    }

    static boolean hasBlockTables(Options options) {
        return options.tableFactoryName().equals("BlockBasedTable");
    }

    /**
     * Resets the unsafe options that no stored file depends on, and checks the others.
     *
     * @param exists whether the database exists; it may then need an unsafe option to open
     * @return a warning for each unsafe option that remains
     * @throws IllegalArgumentException if an option is refused
     */
    List<String> enforce(boolean exists) {
        // Every release has refused these two, so no existing database needs them.
        if (!walDir().isEmpty() || walRecoveryMode() == WALRecoveryMode.SkipAnyCorruptedRecords) {
            throw new IllegalArgumentException(
                    "the WAL must stay in the replica's directory, and must not skip records; leave walDir and walRecoveryMode unchanged");
        }
        List<String> unsafe = findUnsafe();
        if (!exists && !unsafe.isEmpty()) {
            throw new IllegalArgumentException(String.join("; ", unsafe) + "; leave such options unchanged");
        }
        setCreateIfMissing(!exists).setErrorIfExists(false);
        resetUnsafe();
        return unsafe.stream()
                .map(
                        problem -> problem
                                + "; copy the data to a group without this option, or remove it and check the group's consistency")
                .toList();
    }

    private List<String> findUnsafe() {
        record Rule(String option, boolean broken, String harm) {}
        String outside = "stores files outside the replica's directory";
        String drops = "can drop keys at different times on each replica";
        boolean unchecked = tableFormatConfig() instanceof BlockBasedTableConfig table
                && table.checksumType() == ChecksumType.kNoChecksum;
        return Stream.of(
                        new Rule("dbPaths", !dbPaths().isEmpty(), outside),
                        new Rule("cfPaths", !cfPaths().isEmpty(), outside),
                        new Rule("env", getEnv() instanceof RocksMemEnv, outside),
                        new Rule("compactionStyle FIFO", compactionStyle() == CompactionStyle.FIFO, drops),
                        new Rule("compactionFilter", compactionFilter() != null, drops),
                        new Rule("compactionFilterFactory", compactionFilterFactory() != null, drops),
                        new Rule("walFilter", walFilter() != null, drops),
                        new Rule("comparator", !bytewise, "changes the order that scans rely on"),
                        new Rule(
                                "tableFormatConfig",
                                !hasBlockTables(this),
                                "selects tables without checksums and full scans"),
                        new Rule("checksumType kNoChecksum", unchecked, "hides damage"))
                .filter(Rule::broken)
                .map(rule -> "the RocksDB option " + rule.option() + " " + rule.harm())
                .toList();
    }

    private void resetUnsafe() {
        // An I/O error in a mapped file ends the process. Only other table formats need mapped reads.
        setAllowMmapWrites(false).setAllowMmapReads(allowMmapReads() && !hasBlockTables(this));
        // Damage must be reported.
        setParanoidChecks(true)
                .setForceConsistencyChecks(true)
                .setBestEffortsRecovery(false)
                .setOpenFilesAsync(false);
        // Recovery must give a prefix of the batches, from a WAL that holds nothing else.
        setWalRecoveryMode(WALRecoveryMode.PointInTimeRecovery)
                .setRecycleLogFileNum(0)
                .setAvoidFlushDuringRecovery(false);
        setAllow2pc(false).setTwoWriteQueues(false).setPersistStatsToDisk(false);
        // A snapshot must not change, only batches may write, and a flush must free its memory.
        setInplaceUpdateSupport(false).setUnorderedWrite(false);
        setMinTombstonesForRangeConversion(0).setExperimentalMempurgeThreshold(0);
        if (!memTableFactoryName().equals("SkipListFactory")) {
            setMemTableConfig(new SkipListMemTableConfig()); // the others cannot scan in both directions
        }
    }
}
