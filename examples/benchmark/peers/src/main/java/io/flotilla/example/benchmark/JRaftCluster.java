package io.flotilla.example.benchmark;

import com.alipay.sofa.jraft.Closure;
import com.alipay.sofa.jraft.Iterator;
import com.alipay.sofa.jraft.JRaftUtils;
import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.RaftGroupService;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.closure.ReadIndexClosure;
import com.alipay.sofa.jraft.conf.Configuration;
import com.alipay.sofa.jraft.core.StateMachineAdapter;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.entity.Task;
import com.alipay.sofa.jraft.option.NodeOptions;
import com.alipay.sofa.jraft.option.RaftOptions;
import com.alipay.sofa.jraft.rpc.RaftRpcServerFactory;
import com.alipay.sofa.jraft.rpc.RpcServer;
import com.alipay.sofa.jraft.storage.impl.RocksDBLogStorage;
import com.alipay.sofa.jraft.util.StorageOptionsFactory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/** SOFAJRaft, with a node for each group and replica, and an RPC server for each replica. */
@NullMarked
final class JRaftCluster implements Target {
    private static final byte[] NO_CONTEXT = {};

    private final List<PeerId> peers = IntStream.range(0, REPLICAS)
            .mapToObj(replica -> new PeerId("127.0.0.1", PeerBenchmark.FIRST_PORT + replica))
            .toList();
    private final Node[][] nodes;
    private final Counter[][] counters;

    static final class Counter extends StateMachineAdapter {
        final AtomicLong applied = new AtomicLong();

        @Override
        public void onApply(Iterator entries) {
            long count = applied.get();
            for (; entries.hasNext(); entries.next()) {
                count++;
                Closure done = entries.done();
                if (done != null) {
                    done.run(Status.OK());
                }
            }
            applied.lazySet(count);
        }
    }

    JRaftCluster(Options options) throws IOException {
        System.setProperty("jraft.append.entries.threads.send", "2"); // the default of 16 is slower on two cores
        if (options.payloadBytes >= 1024) {
            // Smaller memtables are reused sooner.
            StorageOptionsFactory.registerRocksDBColumnFamilyOptions(
                    RocksDBLogStorage.class,
                    StorageOptionsFactory.getDefaultRocksDBColumnFamilyOptions()
                            .setWriteBufferSize(16 << 20)
                            .setMemtablePrefixBloomSizeRatio(0));
        }
        nodes = new Node[options.groups][REPLICAS];
        counters = new Counter[options.groups][REPLICAS];
        for (int replica = 0; replica < REPLICAS; replica++) {
            RpcServer server = RaftRpcServerFactory.createRaftRpcServer(
                    peers.get(replica).getEndpoint(),
                    JRaftUtils.createExecutor("raft-rpc-" + replica + "-", 12),
                    JRaftUtils.createExecutor("cli-rpc-" + replica + "-", 2));
            server.init(null);
            for (int group = 0; group < options.groups; group++) {
                counters[group][replica] = new Counter();
                NodeOptions settings = settings(options.directory.resolve(replica + "-" + group), peers);
                settings.setFsm(counters[group][replica]);
                nodes[group][replica] =
                        new RaftGroupService("g" + group, peers.get(replica), settings, server, true).start(false);
            }
        }
    }

    static NodeOptions settings(Path directory, List<PeerId> peers) throws IOException {
        Files.createDirectories(directory);
        RaftOptions raft = new RaftOptions();
        raft.setSync(true);
        raft.setOpenStatistics(false);
        raft.setApplyBatch(256);
        raft.setMaxBodySize(1 << 20);
        raft.setMaxAppendBufferSize(1 << 20);

        NodeOptions node = new NodeOptions();
        node.setRaftOptions(raft);
        node.setInitialConf(new Configuration(peers));
        node.setLogUri(directory.resolve("log").toString());
        node.setRaftMetaUri(directory.resolve("meta").toString());
        node.setSnapshotIntervalSecs(0);
        node.setDisableCli(true);
        node.setSharedTimerPool(true);
        node.setSharedElectionTimer(true);
        node.setSharedVoteTimer(true);
        node.setSharedStepDownTimer(true);
        node.setSharedSnapshotTimer(true);
        return node;
    }

    @Override
    public int leader(int group) {
        return IntStream.range(0, REPLICAS)
                .filter(replica -> nodes[group][replica].isLeader(false))
                .findFirst()
                .orElse(-1);
    }

    @Override
    public CompletableFuture<?> propose(int group, int replica, byte[] payload) {
        CompletableFuture<Status> done = new CompletableFuture<>();
        nodes[group][replica].apply(new Task(ByteBuffer.wrap(payload), status -> complete(done, status)));
        return done;
    }

    @Override
    public CompletableFuture<?> read(int group, int replica) {
        CompletableFuture<Status> done = new CompletableFuture<>();
        nodes[group][replica].readIndex(NO_CONTEXT, new ReadIndexClosure() {
            @Override
            public void run(Status status, long index, byte[] context) {
                complete(done, status);
            }
        });
        return done;
    }

    private static void complete(CompletableFuture<Status> done, Status status) {
        if (status.isOk()) {
            done.complete(status);
        } else {
            done.completeExceptionally(new IllegalStateException(status.toString()));
        }
    }

    @Override
    public CompletableFuture<?> moveLeader(int group, int toReplica) {
        return CompletableFuture.completedFuture(
                nodes[group][Math.max(0, leader(group))].transferLeadershipTo(peers.get(toReplica)));
    }

    @Override
    public long applied(int group, int replica) {
        return counters[group][replica].applied.get();
    }
}
