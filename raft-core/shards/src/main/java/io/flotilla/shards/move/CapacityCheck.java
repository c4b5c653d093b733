package io.flotilla.shards.move;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.StateInfo;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.shards.ShardScheduler;
import io.flotilla.shards.format.Failures;
import io.flotilla.shards.format.Wire;
import io.flotilla.statemachine.directory.OpenFiles;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.LongUnaryOperator;
import java.util.stream.Stream;

/**
 * Asks servers whether they can spare what a move needs. One that does not answer does not hold the move up. Thread
 * safe.
 */
public final class CapacityCheck {
    static final String SERVICE = "shards.room";

    private static final int FORMAT = 1;
    private static final int GROUP_DESCRIPTORS = 16;
    private static final Duration ASK = Duration.ofSeconds(1);
    private static final long SKIP_SILENT_MS = 10_000;

    /** What one server has. It must not block. */
    public interface Gauge {
        /** Says what is missing; empty if nothing is. */
        String shortage(NodeHost host, Need need);
    }

    /** Disk space for a move between two groups, which are 0 if there is none, and file descriptors. */
    public record Need(long bytes, int descriptors, long source, long target) {}

    /**
     * The {@link Gauge} of a real server. A move frees its source's space only by a compaction, and RocksDB compacts
     * the target as it grows, so a step must leave the space for both. It leaves an eighth more for the target, with
     * which the opposite move can begin.
     */
    public static final class ServerGauge implements Gauge {
        /** The host measures its free space about once a second, so it may not show the steps of this period. */
        private static final long UNMEASURED_MS = 2_000;

        private record Grant(long atMs, long bytes) {}

        private final ShardScheduler scheduler;
        private final LongUnaryOperator compactionBytes;
        private final Runnable reclaimMore;
        private final Deque<Grant> grants = new ArrayDeque<>();

        /** @param compactionBytes by group */
        public ServerGauge(ShardScheduler scheduler, LongUnaryOperator compactionBytes, Runnable reclaimMore) {
            this.scheduler = scheduler;
            this.compactionBytes = compactionBytes;
            this.reclaimMore = reclaimMore;
        }

        @Override
        public String shortage(NodeHost host, Need need) {
            String files = need.descriptors == 0 ? "" : CapacityCheck.shortage(OpenFiles.measure(), need.descriptors);
            return files.isEmpty() && need.bytes > 0 ? grant(host.info().state(), need) : files;
        }

        public synchronized String grant(StateInfo disk, Need need) {
            long nowMs = scheduler.nowMs();
            grants.removeIf(grant -> nowMs - grant.atMs >= UNMEASURED_MS);
            long unmeasured = grants.stream().mapToLong(Grant::bytes).sum();
            long target = compactionBytes.applyAsLong(need.target);
            long compactions = compactionBytes.applyAsLong(need.source) + target + target / 8;
            String shortage = CapacityCheck.shortage(disk, unmeasured + need.bytes, compactions);
            if (shortage.isEmpty()) {
                grants.add(new Grant(nowMs, need.bytes));
            } else {
                reclaimMore.run();
            }
            return shortage;
        }
    }

    private final ShardScheduler scheduler;
    /** When each server has last failed to answer. Otherwise one that is down would delay every step. */
    private final Map<String, Long> silentMs = new ConcurrentSkipListMap<>();

    public CapacityCheck(ShardScheduler scheduler) {
        this.scheduler = scheduler;
    }

    public static void serve(NodeHost host, Gauge gauge) {
        host.calls().register(SERVICE, request -> {
            Wire.Reader in = new Wire.Reader(request);
            Wire.require(in.unsignedByte() == FORMAT, "it has a newer format");
            Need need = new Need(in.number(), in.count(), in.number(), in.number());
            return CompletableFuture.completedFuture(gauge.shortage(host, need).getBytes(UTF_8));
        });
    }

    /** A quarter stays free, for clients and for the files that the groups open as they grow. */
    public static String shortage(OpenFiles files, int descriptors) {
        return files.shortage(descriptors + files.limit() / 4);
    }

    public static String shortage(StateInfo disk, long bytes, long compactionBytes) {
        long needed = disk.reserveBytes() + bytes + compactionBytes;
        return disk.freeBytes() < 0 || disk.freeBytes() >= needed
                ? ""
                : "its state disk has " + disk.freeBytes() + " bytes free, and needs " + needed + ", of which "
                        + compactionBytes + " are for compactions; free space";
    }

    /**
     * Returns why no group can be created, or an empty string. Asks all servers that are not leaving, because placement
     * may choose any.
     */
    CompletableFuture<String> forNewGroup(NodeHost host) {
        PlacementConfig config = host.placement().cached();
        Stream<String> servers = config == null
                ? Stream.empty()
                : config.hosts().entrySet().stream()
                        .filter(each -> !each.getValue().leaving())
                        .map(Map.Entry::getKey);
        return ask(host, servers, new Need(0, GROUP_DESCRIPTORS, 0, 0), "another group");
    }

    /** Returns why a group cannot store these bytes, first as pieces and then as rows, or an empty string. */
    CompletableFuture<String> forRows(NodeHost host, long source, long group, long bytes, Duration timeout) {
        return host.groups()
                .membership(group, timeout)
                .thenCompose(entry -> ask(
                        host,
                        entry.membership().members().values().stream()
                                .filter(member -> !member.witness())
                                .map(member -> member.hostId()),
                        new Need(2 * bytes, 0, source, group),
                        "more keys"));
    }

    private CompletableFuture<String> ask(NodeHost host, Stream<String> servers, Need need, String what) {
        silentMs.values().removeIf(sinceMs -> scheduler.nowMs() - sinceMs > SKIP_SILENT_MS);
        byte[] request = new Wire.Writer(FORMAT)
                .number(need.bytes)
                .number(need.descriptors)
                .number(need.source)
                .number(need.target)
                .toBytes();
        return servers.sorted()
                .filter(id -> !silentMs.containsKey(id))
                .map(id -> host.calls().call(id, SERVICE, request, ASK).handle((answer, failure) -> {
                    if (failure != null && Failures.cause(failure) instanceof FlotillaException.DeadlineExceeded) {
                        silentMs.put(id, scheduler.nowMs());
                    }
                    return failure != null || answer.length == 0
                            ? ""
                            : "server " + id + " has no room for " + what + ": " + new String(answer, UTF_8)
                                    + ", or resize back";
                }))
                .reduce(
                        CompletableFuture.completedFuture(""),
                        (one, other) -> one.thenCombine(other, (first, second) -> first.isEmpty() ? second : first));
    }
}
