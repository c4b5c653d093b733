package io.flotilla.example.benchmark.documents;

import io.flotilla.example.infrastructure.HostProcess;
import io.flotilla.example.infrastructure.Hosts;
import io.flotilla.example.infrastructure.Infrastructure;
import io.flotilla.example.infrastructure.Link;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;

/** Host h2 joins a group on h1, over a link of 2 ms and 1 Gbit/s, while h1 writes up to 50 times a second. */
final class JoinRun {
    private static final int ROUND_TRIP_MS = 2;
    private static final int MBIT = 1000;
    private static final int VALUE_BYTES = 10_000;
    private static final int KEYS = 100_000;
    private static final int KEYS_PER_CALL = 10_000;
    private static final long WRITE_PAUSE_MS = 20;
    private static final int WRITES_PER_SAMPLE = 25;

    /** The growth of what one host uses. */
    private static final class Side {
        final Usage usage;
        final Path directory;
        final long writtenBefore;
        final long diskBefore;
        long peakDisk;
        long peakDescriptors;

        Side(HostProcess host, Path directory) {
            this.usage = new Usage(Long.parseLong(host.call("pid")));
            this.directory = directory;
            this.writtenBefore = usage.writtenBytes();
            this.diskBefore = Usage.diskBytes(directory);
        }

        void sample() {
            peakDisk = Math.max(peakDisk, Usage.diskBytes(directory) - diskBefore);
            peakDescriptors = Math.max(peakDescriptors, usage.descriptors());
        }

        String describe(String name) {
            return String.format(
                    Locale.ROOT,
                    "\"%1$s_written_mb\":%2$.1f,\"%1$s_extra_disk_mb\":%3$.1f,\"%1$s_descriptors\":%4$d",
                    name,
                    (usage.writtenBytes() - writtenBefore) / 1e6,
                    peakDisk / 1e6,
                    peakDescriptors);
        }
    }

    private final Hosts hosts;
    private final Path directory;
    private final HostProcess first;
    private final HostProcess second;

    JoinRun(Hosts hosts, Path directory) throws IOException {
        this.hosts = hosts;
        this.directory = directory;
        hosts.start(List.of("h1", "h2"));
        this.first = hosts.get("h1");
        this.second = hosts.get("h2");
    }

    String ofRocksDb() throws Exception {
        first.call("create", 1, "h1");
        for (int key = 0; key < KEYS; key += KEYS_PER_CALL) {
            first.call("fill", 1, key, KEYS_PER_CALL, VALUE_BYTES);
        }
        return join(1);
    }

    String ofSmallFiles() throws Exception {
        first.call("create", BenchmarkServer.FILES_GROUP, "h1");
        first.call("put", BenchmarkServer.FILES_GROUP);
        return "\"files\":" + SmallFiles.FILES + "," + join(BenchmarkServer.FILES_GROUP);
    }

    private String join(long group) throws Exception {
        Infrastructure infrastructure = new Infrastructure();
        infrastructure.roundTripMs = ROUND_TRIP_MS;
        infrastructure.bandwidthMbit = MBIT;
        try (Link forth = infrastructure.link("h1", "h2", 0, portOf(second));
                Link back = infrastructure.link("h2", "h1", 0, portOf(first))) {
            for (String id : hosts.ids()) {
                hosts.get(id).call("peers", "h1=127.0.0.1:" + back.port(), "h2=127.0.0.1:" + forth.port());
            }
            awaitQuiet(group);
            Side sender = new Side(first, directory.resolve("h1"));
            Side receiver = new Side(second, directory.resolve("h2"));
            long startNs = System.nanoTime();
            CompletableFuture<Long> votes = CompletableFuture.supplyAsync(() -> {
                Hosts.retry(() -> first.call("add", group, "h2"));
                return System.nanoTime();
            });
            for (int writes = 0; !votes.isDone(); writes++) {
                first.call("put", group);
                Thread.sleep(WRITE_PAUSE_MS);
                if (writes % WRITES_PER_SAMPLE == 0) {
                    sender.sample();
                    receiver.sample();
                }
            }
            receiver.sample();
            long stateBytes = Usage.diskBytes(directory.resolve("h2/state"));
            return String.format(
                    Locale.ROOT,
                    "\"state_mb\":%.1f,\"seconds\":%.2f,\"link_seconds\":%.2f,%s,%s",
                    stateBytes / 1e6,
                    (votes.join() - startNs) / 1e9,
                    stateBytes * 8.0 / (MBIT * 1e6),
                    sender.describe("sender"),
                    receiver.describe("receiver"));
        }
    }

    /** Waits until the log is compacted, and RocksDB has finished the compactions of the initial load. */
    private void awaitQuiet(long group) throws InterruptedException {
        Usage usage = new Usage(Long.parseLong(first.call("pid")));
        long written;
        do {
            written = usage.writtenBytes();
            Thread.sleep(2_000);
        } while (usage.writtenBytes() - written > 1_000_000 || Long.parseLong(first.call("first-index", group)) <= 1);
    }

    private static int portOf(HostProcess host) {
        String address = host.call("address");
        return Integer.parseInt(address.substring(address.lastIndexOf(':') + 1));
    }
}
