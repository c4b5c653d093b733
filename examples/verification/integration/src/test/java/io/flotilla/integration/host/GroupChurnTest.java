package io.flotilla.integration.host;

import static io.flotilla.integration.host.ThreeHosts.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.logdb.LmdbLogDb;
import io.flotilla.spi.LogDb;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import javax.management.ObjectName;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A destroyed group leaves no file, and at most 1 KB of heap and of log store on each host. */
@Tag("long")
@Tag("release")
class GroupChurnTest {
    /** A multiple of {@link #BATCH}. Run with {@code -Dchurn.groups=2000} for a longer measurement. */
    private static final int GROUPS = Integer.getInteger("churn.groups", 1000);

    private static final int BATCH = 200;
    private static final long MAX_BYTES_PER_GROUP = 1000;

    @TempDir
    Path directory;

    @Test
    void destroyedGroupsLeaveOnlyTombstones() throws Exception {
        try (var hosts = new ThreeHosts(directory)) {
            cycle(hosts, 1); // loads the classes
            restart(hosts);
            List<Path> files = files();
            long heap = heapBytes();

            for (int done = 0; done < GROUPS; done += BATCH) {
                cycle(hosts, 1 + BATCH + done);
            }
            assertBounded("running", files, heap);
            restart(hosts);
            assertBounded("restarted", files, heap);
            assertThatThrownBy(() -> hosts.create(GROUPS)).isInstanceOf(FlotillaException.GroupDestroyed.class);
        }
        try (LogDb store = LmdbLogDb.factory().open(directory.resolve("h1/log"))) {
            assertThat(store.recovered()).isEmpty();
            long recordBytes = store.records().entrySet().stream()
                    .mapToLong(entry -> entry.getKey().length() + entry.getValue().length)
                    .sum();
            assertSmall("log store", (recordBytes + store.info().liveBytes()) / (BATCH + GROUPS));
        }
    }

    private void cycle(ThreeHosts hosts, long first) {
        LongStream.range(first, first + BATCH).forEach(hosts::create);
        forBatch(first, group -> hosts.write((int) (group % 3) + 1, group, "hello"));
        for (NodeHost host : hosts.all()) {
            forBatch(first, group -> host.read(group, "latest", TIMEOUT));
            forBatch(first, group -> host.snapshot(group, TIMEOUT));
        }
        forBatch(first, group -> hosts.host(1).groups().destroy(group, TIMEOUT));
        Awaitility.await()
                .atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(hosts.all())
                        .allSatisfy(host -> assertThat(host.groups().recorded()).isEmpty()));
    }

    private static void forBatch(long first, LongFunction<CompletableFuture<?>> call) {
        LongStream.range(first, first + BATCH).mapToObj(call).toList().forEach(CompletableFuture::join);
    }

    private static void restart(ThreeHosts hosts) {
        hosts.close();
        IntStream.rangeClosed(1, 3).forEach(hosts::start);
    }

    private void assertBounded(String when, List<Path> files, long heapBefore) throws Exception {
        // Files are deleted in the background, possibly while they are being listed.
        Awaitility.await()
                .atMost(TIMEOUT)
                .ignoreException(UncheckedIOException.class)
                .untilAsserted(() -> assertThat(files()).isEqualTo(files));
        assertSmall("heap, " + when, (heapBytes() - heapBefore) / 3 / GROUPS);
    }

    private static void assertSmall(String name, long bytesPerGroup) {
        System.out.println(name + ": " + bytesPerGroup + " bytes per group and host");
        assertThat(bytesPerGroup).as(name).isLessThanOrEqualTo(MAX_BYTES_PER_GROUP);
    }

    private List<Path> files() throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            return files.sorted().toList();
        }
    }

    /** The serial collector leaves some garbage in place in three of four full collections. */
    private static long heapBytes() throws Exception {
        long least = Long.MAX_VALUE;
        for (int i = 0; i < 4; i++) {
            least = Math.min(least, reachableBytes());
        }
        return least;
    }

    /** The total of the class histogram. Unlike heap usage, it does not depend on the collector's regions. */
    private static long reachableBytes() throws Exception {
        String histogram = ManagementFactory.getPlatformMBeanServer()
                .invoke(
                        new ObjectName("com.sun.management:type=DiagnosticCommand"),
                        "gcClassHistogram",
                        new Object[] {new String[0]},
                        new String[] {String[].class.getName()})
                .toString()
                .strip();
        return Long.parseLong(histogram.substring(histogram.lastIndexOf(' ') + 1));
    }
}
