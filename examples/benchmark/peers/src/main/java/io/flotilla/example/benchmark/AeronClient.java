package io.flotilla.example.benchmark;

import io.aeron.cluster.client.AeronCluster;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.agrona.concurrent.Agent;
import org.agrona.concurrent.AgentRunner;
import org.agrona.concurrent.UnsafeBuffer;
import org.jspecify.annotations.NullMarked;

/**
 * The client of an Aeron Cluster. The other libraries take a command by a method call on the leader. Aeron takes it
 * only through a client session, so this class uses the shortest hop: shared memory on the leader's node, in both
 * directions.
 */
@NullMarked
final class AeronClient implements Target, Agent {
    @SuppressWarnings("ArrayRecordComponent") // calls are never compared
    private record Call(byte[] payload, CompletableFuture<Boolean> done) {}

    private final List<AtomicLong> applied;
    private final Queue<Call> waiting = new ConcurrentLinkedQueue<>();

    /** Answers arrive in the order of the commands. Owned by the client's thread, like the next two fields. */
    private final Queue<Call> sent = new ArrayDeque<>();

    private final UnsafeBuffer command = new UnsafeBuffer();
    private final AeronCluster session;

    AeronClient(String leaderDriverDirectory, List<AtomicLong> applied) {
        this.applied = applied;
        this.session = AeronCluster.connect(new AeronCluster.Context()
                .aeronDirectoryName(leaderDriverDirectory)
                .ingressChannel("aeron:ipc")
                .egressChannel("aeron:ipc")
                .messageTimeoutNs(TimeUnit.SECONDS.toNanos(60))
                .egressListener((id, timestamp, buffer, offset, length, header) ->
                        sent.remove().done.complete(true)));
        AgentRunner.startOnThread(new AgentRunner(AeronNodes.idleStrategy(), Throwable::printStackTrace, null, this));
    }

    @Override
    public int doWork() {
        int work = session.pollEgress();
        for (Call next = waiting.peek(); next != null; next = waiting.peek()) {
            command.wrap(next.payload);
            if (session.offer(command, 0, next.payload.length) < 0) {
                break;
            }
            sent.add(waiting.remove());
            work++;
        }
        return work;
    }

    @Override
    public String roleName() {
        return "aeron-client";
    }

    /** Node 0 is the appointed leader. */
    @Override
    public int leader(int group) {
        return 0;
    }

    @Override
    public CompletableFuture<?> propose(int group, int replica, byte[] payload) {
        Call call = new Call(payload, new CompletableFuture<>());
        waiting.add(call);
        return call.done;
    }

    @Override
    public CompletableFuture<?> read(int group, int replica) {
        throw new UnsupportedOperationException("an Aeron Cluster reads through its log");
    }

    @Override
    public CompletableFuture<?> moveLeader(int group, int toReplica) {
        throw new UnsupportedOperationException("the leader is appointed");
    }

    @Override
    public long applied(int group, int replica) {
        return applied.get(replica).get();
    }
}
