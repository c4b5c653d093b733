package io.flotilla.example.benchmark;

import io.aeron.ExclusivePublication;
import io.aeron.Image;
import io.aeron.archive.Archive;
import io.aeron.archive.ArchiveThreadingMode;
import io.aeron.archive.client.AeronArchive;
import io.aeron.cluster.ClusteredMediaDriver;
import io.aeron.cluster.ConsensusModule;
import io.aeron.cluster.codecs.CloseReason;
import io.aeron.cluster.service.ClientSession;
import io.aeron.cluster.service.Cluster;
import io.aeron.cluster.service.ClusteredService;
import io.aeron.cluster.service.ClusteredServiceContainer;
import io.aeron.driver.MediaDriver;
import io.aeron.driver.ThreadingMode;
import io.aeron.logbuffer.Header;
import io.flotilla.example.infrastructure.Flags;
import java.io.File;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.BackoffIdleStrategy;
import org.agrona.concurrent.IdleStrategy;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The three nodes of an Aeron Cluster, which has one group. Each archive syncs the log before its position counts as
 * appended. Aeron expects a core for each of its threads. Here each component has one thread, which gives up its core
 * when it is idle.
 */
@NullMarked
final class AeronNodes {
    /** The directory for the media drivers' shared memory. */
    private static final String SHARED_MEMORY_PROPERTY = "peers.shared.memory";

    private static final int PORTS_PER_NODE = 5;
    private static final int SYNC_DATA = 1;
    private static final int MTU_BYTES = 8 << 10;

    private AeronNodes() {}

    static Target start(Options options) {
        Flags.require(options.groups == 1, "an Aeron Cluster has one group");
        Flags.require(options.workload == Workload.WRITE, "an Aeron Cluster reads through its log; measure writes");
        List<AtomicLong> applied = IntStream.range(0, Target.REPLICAS)
                .mapToObj(node -> startNode(node, options.directory))
                .toList();
        return new AeronClient(driverDirectory(0, options.directory), applied);
    }

    static IdleStrategy idleStrategy() {
        return new BackoffIdleStrategy(0, 20, 1_000, TimeUnit.MICROSECONDS.toNanos(100));
    }

    private static String driverDirectory(int node, Path directory) {
        return Path.of(System.getProperty(SHARED_MEMORY_PROPERTY, directory.toString()), "driver-" + node)
                .toString();
    }

    /** Returns the count of the node's applied commands. The node runs until the process ends. */
    private static AtomicLong startNode(int node, Path directory) {
        String driverDirectory = driverDirectory(node, directory);
        File clusterDirectory = directory.resolve("cluster-" + node).toFile();
        MediaDriver.Context driver = new MediaDriver.Context()
                .aeronDirectoryName(driverDirectory)
                .dirDeleteOnStart(true)
                .errorHandler(Throwable::printStackTrace)
                .threadingMode(ThreadingMode.SHARED)
                .sharedIdleStrategy(idleStrategy())
                .mtuLength(MTU_BYTES)
                .ipcMtuLength(MTU_BYTES);
        Archive.Context archive = new Archive.Context()
                .aeronDirectoryName(driverDirectory)
                .archiveDir(directory.resolve("archive-" + node).toFile())
                .controlChannel("aeron:udp?endpoint=" + endpoint(node, 4))
                .replicationChannel("aeron:udp?endpoint=127.0.0.1:0")
                .fileSyncLevel(SYNC_DATA)
                .catalogFileSyncLevel(SYNC_DATA)
                .errorHandler(Throwable::printStackTrace)
                .threadingMode(ArchiveThreadingMode.SHARED)
                .idleStrategySupplier(AeronNodes::idleStrategy);
        AeronArchive.Context archiveClient = new AeronArchive.Context()
                .aeronDirectoryName(driverDirectory)
                .controlRequestChannel(archive.localControlChannel())
                .controlResponseChannel(archive.localControlChannel());
        ConsensusModule.Context consensus = new ConsensusModule.Context()
                .aeronDirectoryName(driverDirectory)
                .clusterDir(clusterDirectory)
                .clusterMemberId(node)
                .clusterMembers(members())
                .appointedLeaderId(0)
                .errorHandler(Throwable::printStackTrace)
                .ingressChannel("aeron:udp")
                .isIpcIngressAllowed(true)
                .replicationChannel("aeron:udp?endpoint=127.0.0.1:0")
                .archiveContext(archiveClient.clone())
                .fileSyncLevel(SYNC_DATA)
                .idleStrategySupplier(AeronNodes::idleStrategy);
        Counter counter = new Counter();
        var unusedDriver = ClusteredMediaDriver.launch(driver, archive, consensus);
        var unusedContainer = ClusteredServiceContainer.launch(new ClusteredServiceContainer.Context()
                .aeronDirectoryName(driverDirectory)
                .clusterDir(clusterDirectory)
                .archiveContext(archiveClient.clone())
                .clusteredService(counter)
                .errorHandler(Throwable::printStackTrace)
                .idleStrategySupplier(AeronNodes::idleStrategy));
        return counter.applied;
    }

    /** Each member has endpoints for ingress, consensus, the log, catch-up and its archive. */
    private static String members() {
        return IntStream.range(0, Target.REPLICAS)
                .mapToObj(node -> IntStream.range(0, PORTS_PER_NODE)
                        .mapToObj(port -> endpoint(node, port))
                        .collect(Collectors.joining(",", node + ",", "")))
                .collect(Collectors.joining("|"));
    }

    private static String endpoint(int node, int port) {
        return "127.0.0.1:" + (PeerBenchmark.FIRST_PORT + node * PORTS_PER_NODE + port);
    }

    /** Counts commands, and answers each with its first byte. */
    private static final class Counter implements ClusteredService {
        final AtomicLong applied = new AtomicLong();
        private IdleStrategy idle = idleStrategy();

        @Override
        public void onStart(Cluster cluster, @Nullable Image snapshot) {
            idle = cluster.idleStrategy();
        }

        @Override
        public void onSessionMessage(
                ClientSession session, long timestamp, DirectBuffer buffer, int offset, int length, Header header) {
            applied.lazySet(applied.get() + 1);
            while (session.offer(buffer, offset, Math.min(1, length)) < 0) {
                idle.idle();
            }
        }

        @Override
        public void onSessionOpen(ClientSession session, long timestamp) {}

        @Override
        public void onSessionClose(ClientSession session, long timestamp, CloseReason reason) {}

        @Override
        public void onTimerEvent(long correlationId, long timestamp) {}

        @Override
        public void onTakeSnapshot(ExclusivePublication snapshot) {}

        @Override
        public void onRoleChange(Cluster.Role role) {}

        @Override
        public void onTerminate(Cluster cluster) {}
    }
}
