package io.flotilla.example.benchmark;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.client.RaftClient;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.netty.NettyConfigKeys;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.GroupManagementRequest;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientAsynchronousProtocol;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.rpc.SupportedRpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;
import org.jspecify.annotations.NullMarked;

/**
 * Apache Ratis, with a server for each replica. It uses its Netty transport, which is faster than gRPC on two cores;
 * {@code -Dratis.rpc=GRPC} selects that.
 */
@NullMarked
final class RatisCluster implements Target {
    private static final CompletableFuture<Message> EMPTY = CompletableFuture.completedFuture(Message.EMPTY);

    private static final SupportedRpcType RPC = SupportedRpcType.valueOf(System.getProperty("ratis.rpc", "NETTY"));

    /** A client for each group; empty unless {@code --caller=CLIENT}. */
    private final List<RaftClient> clients = new ArrayList<>();

    private final ClientId client = ClientId.randomId();
    private final AtomicLong callIds = new AtomicLong();
    private final RaftServer.Division[][] divisions;

    private static final class Counter extends BaseStateMachine {
        final AtomicLong applied = new AtomicLong();

        @Override
        public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
            LogEntryProto entry = transaction.getLogEntry();
            applied.lazySet(applied.get() + 1);
            updateLastAppliedTermIndex(entry.getTerm(), entry.getIndex());
            return EMPTY;
        }

        @Override
        public CompletableFuture<Message> query(Message request) {
            return EMPTY;
        }
    }

    RatisCluster(Options options) throws IOException {
        divisions = new RaftServer.Division[options.groups][REPLICAS];
        for (int replica = 0; replica < REPLICAS; replica++) {
            RaftServer server = RaftServer.newBuilder()
                    .setServerId(peerId(replica))
                    .setProperties(settings(options, replica))
                    .setStateMachineRegistry(group -> new Counter())
                    .build();
            server.start();
            for (int group = 0; group < options.groups; group++) {
                RaftGroup members = members(group);
                requireSuccess(server.groupManagement(
                        GroupManagementRequest.newAdd(client, peerId(replica), callIds.incrementAndGet(), members)));
                divisions[group][replica] = server.getDivision(members.getGroupId());
            }
        }
        for (int group = 0; group < options.groups && options.caller == Options.Caller.CLIENT; group++) {
            clients.add(RaftClient.newBuilder()
                    .setRaftGroup(members(group))
                    .setProperties(settings(options, 0))
                    .build());
        }
    }

    private static RaftPeerId peerId(int replica) {
        return RaftPeerId.valueOf("n" + replica);
    }

    /** The priorities spread the leaders. */
    private static RaftGroup members(int group) {
        return RaftGroup.valueOf(
                RaftGroupId.valueOf(new UUID(1, group)),
                IntStream.range(0, REPLICAS)
                        .mapToObj(replica -> RaftPeer.newBuilder()
                                .setId(peerId(replica))
                                .setAddress("127.0.0.1:" + (PeerBenchmark.FIRST_PORT + replica))
                                .setPriority(replica == group % REPLICAS ? 1 : 0)
                                .build())
                        .toList());
    }

    private static RaftProperties settings(Options options, int replica) {
        RaftProperties all = new RaftProperties();
        RaftServerConfigKeys.setStorageDir(
                all, List.of(options.directory.resolve("replica-" + replica).toFile()));
        RaftConfigKeys.Rpc.setType(all, RPC);
        GrpcConfigKeys.Server.setPort(all, PeerBenchmark.FIRST_PORT + replica);
        NettyConfigKeys.Server.setPort(all, PeerBenchmark.FIRST_PORT + replica);
        // With the default of 150 ms, leaders step down whenever both cores are busy.
        RaftServerConfigKeys.Rpc.setTimeoutMin(all, seconds(1));
        RaftServerConfigKeys.Rpc.setTimeoutMax(all, seconds(2));

        // The default buffers, segments and caches fill the heap within a minute.
        long bufferBytes = Math.max(1 << 20, 2L * options.payloadBytes);
        RaftServerConfigKeys.Log.Appender.setBufferByteLimit(all, SizeInBytes.valueOf(bufferBytes));
        RaftServerConfigKeys.Log.setWriteBufferSize(all, SizeInBytes.valueOf(bufferBytes + Long.BYTES));
        RaftServerConfigKeys.Log.setSegmentSizeMax(all, SizeInBytes.valueOf(4 * bufferBytes));
        RaftServerConfigKeys.Log.setSegmentCacheNumMax(all, 2);
        RaftServerConfigKeys.Log.setSegmentCacheSizeMax(all, SizeInBytes.valueOf(8 * bufferBytes));
        RaftServerConfigKeys.RetryCache.setExpiryTime(all, seconds(2));
        RaftServerConfigKeys.Read.ReadAfterWriteConsistent.setWriteIndexCacheExpiryTime(all, seconds(2));

        // Larger batches, and limits above the load's window.
        RaftServerConfigKeys.Log.setForceSyncNum(all, 1024);
        RaftServerConfigKeys.Log.Appender.setWaitTimeMin(all, TimeDuration.ZERO);
        RaftServerConfigKeys.Log.setQueueElementLimit(all, 1 << 16);
        RaftServerConfigKeys.Write.setElementLimit(all, 1 << 16);
        RaftServerConfigKeys.Write.setByteLimit(all, SizeInBytes.valueOf(256 << 20));
        RaftServerConfigKeys.Read.setOption(all, RaftServerConfigKeys.Read.Option.LINEARIZABLE);
        return all;
    }

    private static TimeDuration seconds(long count) {
        return TimeDuration.valueOf(count, TimeUnit.SECONDS);
    }

    @Override
    public int leader(int group) {
        return IntStream.range(0, REPLICAS)
                .filter(replica -> divisions[group][replica].getInfo().isLeaderReady())
                .findFirst()
                .orElse(-1);
    }

    @Override
    public CompletableFuture<?> propose(int group, int replica, byte[] payload) {
        Message command = Message.valueOf(UnsafeByteOperations.unsafeWrap(payload));
        if (!clients.isEmpty()) {
            return clients.get(group).async().send(command).thenAccept(RatisCluster::requireSuccess);
        }
        return submit(divisions[group][replica], command, RaftClientRequest.writeRequestType());
    }

    @Override
    public CompletableFuture<?> read(int group, int replica) {
        return submit(divisions[group][replica], Message.EMPTY, RaftClientRequest.readRequestType());
    }

    /** Calls the division directly, which saves the client's RPC and the server's executor. */
    private CompletableFuture<?> submit(RaftServer.Division division, Message message, RaftClientRequest.Type type) {
        RaftClientRequest request = RaftClientRequest.newBuilder()
                .setClientId(client)
                .setServerId(division.getId())
                .setGroupId(division.getMemberId().getGroupId())
                .setCallId(callIds.incrementAndGet())
                .setMessage(message)
                .setType(type)
                .build();
        try {
            return ((RaftClientAsynchronousProtocol) division)
                    .submitClientRequestAsync(request)
                    .thenAccept(RatisCluster::requireSuccess);
        } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private static void requireSuccess(RaftClientReply reply) {
        if (!reply.isSuccess()) {
            throw new CompletionException(reply.getException());
        }
    }

    /** Ratis moves the leader to the replica with the highest priority by itself. */
    @Override
    public CompletableFuture<?> moveLeader(int group, int toReplica) {
        return EMPTY;
    }

    @Override
    public long applied(int group, int replica) {
        return ((Counter) divisions[group][replica].getStateMachine()).applied.get();
    }
}
