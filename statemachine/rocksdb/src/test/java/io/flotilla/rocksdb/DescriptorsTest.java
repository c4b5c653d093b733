package io.flotilla.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.io.IOException;
import java.nio.file.Path;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class DescriptorsTest {
    private static final Path DIRECTORY = Path.of("state");
    private static final int LIMIT = 4_096;

    private long used = 100;
    private int counts;
    private int databases;
    private int tablesOfEach;
    private final Descriptors descriptors = new Descriptors(
            () -> LIMIT,
            () -> {
                counts++;
                return used;
            },
            () -> IntStream.range(0, databases)
                    .map(database -> this.tablesOfEach)
                    .toArray());

    private Throwable openUntilRefused(boolean isNew, int descriptorsOfEach) {
        return catchThrowable(() -> {
            for (; used < 2 * LIMIT; databases++, used += descriptorsOfEach) {
                descriptors.require(DIRECTORY, isNew);
            }
        });
    }

    @Test
    void newDatabasesLeaveDescriptorsForTheirTables() {
        assertThat(openUntilRefused(true, 5))
                .isInstanceOf(IOException.class)
                .hasMessageContainingAll("of its 4096 file descriptors", "ulimit -n");
        assertThat(used + 3L * databases).isBetween(LIMIT - 100L, LIMIT - 60L);
        assertThat(counts).isLessThan(databases / 4);
    }

    /** A rebuild deletes a database before it creates one. */
    @Test
    void databaseCanBeReplacedOnceAllHaveTheirTables() {
        assertThat(openUntilRefused(true, 5)).isNotNull();
        int admitted = databases;
        tablesOfEach = 3;
        used += 3L * databases - 8;
        databases--;

        assertThat(openUntilRefused(true, 8)).isNotNull();
        assertThat(databases).isEqualTo(admitted);
    }

    @Test
    void existingDatabasesOpenUntilFewDescriptorsAreLeft() {
        assertThat(openUntilRefused(false, 7)).isInstanceOf(IOException.class);
        assertThat(used).isBetween(LIMIT - 80L, LIMIT - 60L);
    }

    @Test
    void largeDatabaseKeepsAllItsTablesOpen() {
        assertThat(descriptors.openFileLimits(new int[] {400, 3}, new int[] {256, 256}))
                .containsExactly(1_600, 256);
    }

    @Test
    void tablesShareHalfOfTheDescriptorsThatNothingElseUses() {
        int[] tables = {6_000, 2_000};
        used = 96 + 512;
        int[] limits = descriptors.openFileLimits(tables, new int[] {256, 256});
        assertThat(limits).containsExactly(1_500, 500);

        used = 96 + 2_000;
        assertThat(descriptors.openFileLimits(tables, limits)).containsExactly(limits);

        used += 1_600; // connections
        assertThat(descriptors.openFileLimits(tables, limits)).containsExactly(900, 300);
    }

    @Test
    void smallDatabasesNeedNoCountOfDescriptors() {
        assertThat(descriptors.openFileLimits(new int[] {0, 64}, new int[] {256, 256}))
                .containsOnly(256);
        assertThat(counts).isZero();
    }

    @Test
    void unknownLimitRefusesNothing() {
        assertThat(catchThrowable(
                        () -> new Descriptors(() -> -1, () -> -1, () -> new int[10_000]).require(DIRECTORY, true)))
                .isNull();
    }
}
