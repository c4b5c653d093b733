package io.flotilla.rocksdb;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rocksdb.LevelMetaData;
import org.rocksdb.RocksDB;

/**
 * The table files of a database at one moment, and the compactions that move a range down to the lowest level, where
 * tombstones meet the values that they hide.
 *
 * <p>RocksDB adds to a compaction every file of the output level that its input overlaps. So a step takes neighboring
 * files of one level with those files, and its size is known. An upper file that overlaps too much is split first.
 */
final class Levels {
    /** RocksDB ends a file only after a block. A file with at most this many keys can be split into single keys. */
    private static final long FEW_KEYS = 1024;

    /** The size of the level into which RocksDB compacts level 0, in files, as in its defaults. */
    static final int BASE_LEVEL_FILES = 4;

    private static final long TINY_BYTES = 8 << 10;
    private static final int MANY_TINY_FILES = 8;

    /**
     * @param span its keys and its size
     * @param keys 0 if RocksDB has not loaded that count
     */
    record Table(String name, Span span, long oldestSequence, long keys) {
        boolean hasFewKeys() {
            return keys > 0 ? keys <= FEW_KEYS : span.bytes() <= TINY_BYTES;
        }
    }

    /**
     * One compaction.
     *
     * @param fileBytes where an output file ends; 0 for one key in each
     * @param splits whether its purpose is to get several files
     */
    record Step(List<Table> inputs, int outputLevel, long fileBytes, boolean splits) {
        long bytes() {
            return sum(inputs);
        }
    }

    /**
     * @param sequence files with only later writes stay where they are, so that the work ends
     * @param stepBytes what a step should read at most
     * @param roomBytes what a step may read at most
     * @param unsplit the names of files that a split has left whole
     */
    record Goal(Span range, long sequence, long stepBytes, long roomBytes, List<String> unsplit) {
        boolean covers(Table table) {
            return table.span.overlaps(range) && table.oldestSequence <= sequence;
        }
    }

    /** Level 0 has its newest file first, and the others are sorted by key. */
    private final List<List<Table>> levels = new ArrayList<>();

    private final long fileBytes;

    /** Opens no file. */
    Levels(RocksDB db, long fileBytes) {
        this.fileBytes = fileBytes;
        for (LevelMetaData level : db.getColumnFamilyMetaData().levels()) {
            levels.add(level.files().stream()
                    .map(file -> new Table(
                            Path.of(file.fileName()).getFileName().toString(),
                            new Span(file.smallestKey(), file.largestKey(), file.size()),
                            file.smallestSeqno(),
                            file.numEntries()))
                    .toList());
        }
    }

    int count() {
        return levels.size();
    }

    List<Table> at(int level) {
        return levels.get(level);
    }

    /** The size of the files that overlap the range, in this level and below it. */
    long bytesFrom(int level, Span range) {
        return levels.stream()
                .skip(level)
                .mapToLong(tables -> sum(overlapping(tables, range)))
                .sum();
    }

    /**
     * What the compactions after a flush read. A flushed file usually spans all keys, so RocksDB merges it with the
     * whole base level. Above a larger level, it begins a new one.
     */
    long bytesAfterFlush() {
        int next = levelBelow(0);
        return sum(at(0)) + (next == 0 ? 0 : Math.min(sum(at(next)), BASE_LEVEL_FILES * fileBytes));
    }

    /** The highest step that fits into the room, or else the smallest; null if the goal is reached. */
    @Nullable
    Step next(Goal goal) {
        Step smallest = null;
        for (int level = 0; level < count(); level++) {
            Step step = level == 0 ? fromLevelZero(goal) : from(level, goal);
            if (step != null && step.bytes() <= goal.roomBytes) {
                return step;
            }
            if (step != null && (smallest == null || step.bytes() < smallest.bytes())) {
                smallest = step;
            }
        }
        return smallest;
    }

    /** A file of level 0 can leave only with all older ones. */
    private @Nullable Step fromLevelZero(Goal goal) {
        List<Table> due = at(0).stream().dropWhile(table -> !goal.covers(table)).toList();
        if (due.isEmpty() || (count() == 1 && at(0).size() == 1)) {
            return null;
        }
        if (count() == 1) {
            return new Step(at(0), 0, Long.MAX_VALUE, false);
        }
        int below = levelBelow(0);
        Step all = merge(due, below);
        if (all.bytes() <= goal.stepBytes) {
            return all;
        }
        int target = below > 1 && !at(below).isEmpty() ? below - 1 : below; // an empty level costs least
        int first = due.size() - 1;
        while (first > 0 && merge(due.subList(first - 1, due.size()), target).bytes() <= goal.stepBytes) {
            first--;
        }
        return merge(due.subList(first, due.size()), target);
    }

    private @Nullable Step from(int level, Goal goal) {
        int below = levelBelow(level);
        List<Table> due = at(level).stream()
                .dropWhile(table -> !goal.covers(table))
                .takeWhile(goal::covers)
                .toList();
        if (due.isEmpty() || below == level || at(below).isEmpty()) {
            return null;
        }
        Step step = merge(due.subList(0, 1), below);
        Step split = step.bytes() > goal.stepBytes ? split(step, level, goal) : null;
        if (split != null) {
            return split;
        }
        for (int count = 2; count <= due.size(); count++) {
            Step larger = merge(due.subList(0, count), below);
            boolean sameLowerFiles = larger.inputs.size() == step.inputs.size() + 1;
            if (larger.bytes() > (sameLowerFiles ? goal.roomBytes : goal.stepBytes)) {
                break;
            }
            step = larger;
        }
        return step;
    }

    /** Rewrites the upper file of a step that is too large, as several; null if that cannot help. */
    private @Nullable Step split(Step step, int level, Goal goal) {
        Table upper = step.inputs.get(0);
        List<Table> lower = step.inputs.subList(1, step.inputs.size());
        boolean helps = step.bytes() > goal.roomBytes
                ? lower.stream().allMatch(table -> table.span.bytes() < goal.roomBytes)
                : lower.size() > 2;
        boolean whole = goal.unsplit.contains(upper.name);
        if (!helps || !Keys.isBefore(upper.span.low(), upper.span.high()) || (whole && !upper.hasFewKeys())) {
            return null;
        }
        long pieces = 4 + Math.min(lower.size(), 2 * step.bytes() / Math.max(1, goal.stepBytes));
        return new Step(List.of(upper), level, whole ? 0 : 1 + upper.span.bytes() / pieces, true);
    }

    /** Joins the files that splits have left behind; null if there are few. */
    @Nullable
    Step joinTinyFiles() {
        for (int level = 1; level < count(); level++) {
            List<Table> tables = at(level);
            for (int first = 0; first < tables.size(); first++) {
                List<Table> tiny = tables.subList(first, tables.size()).stream()
                        .takeWhile(table -> table.span.bytes() <= Math.min(TINY_BYTES, fileBytes / MANY_TINY_FILES))
                        .toList();
                if (tiny.size() >= MANY_TINY_FILES) {
                    return new Step(tiny, level, fileBytes, false);
                }
            }
        }
        return null;
    }

    /** The next level that has files, or else the last one. */
    private int levelBelow(int level) {
        int below = level + 1;
        while (below < count() && at(below).isEmpty()) {
            below++;
        }
        return Math.min(below, count() - 1);
    }

    private Step merge(List<Table> upper, int level) {
        List<Table> inputs = new ArrayList<>(upper);
        inputs.addAll(overlapping(
                at(level), upper.stream().map(Table::span).reduce(Span::plus).orElseThrow()));
        return new Step(inputs, level, fileBytes, false);
    }

    private static List<Table> overlapping(List<Table> tables, Span range) {
        return tables.stream().filter(table -> table.span.overlaps(range)).toList();
    }

    private static long sum(List<Table> tables) {
        return tables.stream().mapToLong(table -> table.span.bytes()).sum();
    }
}
