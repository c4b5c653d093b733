package io.flotilla.example.ondisk;

import io.flotilla.HostInfo;
import io.flotilla.example.ondisk.node.DiskNode;
import io.flotilla.example.ondisk.thrift.Command;
import io.flotilla.example.ondisk.thrift.RaftAttribute;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * The replicated attribute store behind the HTTP routes and the TCP server. Thread safe. Reads and writes block for at
 * most three seconds.
 */
public final class OnDiskRaft implements AutoCloseable {
    private final DiskNode node;
    private final Map<Long, Writes> writes = new TreeMap<>();

    /**
     * The writes to one group that this node received.
     *
     * @param err the number that failed
     */
    public record WriteCount(long clusterID, long total, long err) {}

    private record Writes(LongAdder total, LongAdder err) {}

    private OnDiskRaft(DiskNode node, List<Long> groups) {
        this.node = node;
        groups.forEach(group -> writes.put(group, new Writes(new LongAdder(), new LongAdder())));
    }

    /** Starts this node's replicas, and blocks until every group has a leader. */
    public static OnDiskRaft start(DiskNode.Settings settings) throws InterruptedException {
        DiskNode node = DiskNode.start(settings, AttributeMachine::new);
        try {
            node.awaitLeaders();
        } catch (InterruptedException | RuntimeException e) {
            node.close();
            throw e;
        }
        return new OnDiskRaft(node, settings.groups());
    }

    /**
     * Returns the key of an attribute. Its id is also the hash key.
     *
     * @throws IllegalArgumentException if it has no name
     */
    public static String keyOf(RaftAttribute attribute) {
        String name = attribute.getAttrName();
        if (name == null || name.isEmpty()) {
            throw new IllegalArgumentException("AttrName is missing");
        }
        return Long.toUnsignedString(attribute.getAttrID()) + "_" + name;
    }

    /**
     * Stores an attribute.
     *
     * @throws IllegalArgumentException if it is invalid
     * @throws io.flotilla.FlotillaException with the outcome, if the write fails
     */
    public void upsert(RaftAttribute attribute) {
        write(AttributeMachine.UPSERT, attribute, ThriftBytes.encode(attribute));
    }

    /** Removes the attribute with the same id and name, if there is one. Throws as {@link #upsert} does. */
    public void delete(RaftAttribute attribute) {
        write(AttributeMachine.DELETE, attribute, new byte[0]);
    }

    private void write(String command, RaftAttribute attribute, byte[] value) {
        long hashKey = attribute.getAttrID();
        byte[] entry =
                ThriftBytes.encode(new Command(command, hashKey, keyOf(attribute), java.nio.ByteBuffer.wrap(value)));
        Writes counted = writes.getOrDefault(node.groupOf(hashKey), new Writes(new LongAdder(), new LongAdder()));
        counted.total().increment();
        try {
            node.write(hashKey, entry);
        } catch (RuntimeException e) {
            counted.err().increment();
            throw e;
        }
    }

    /**
     * Returns an attribute's Thrift bytes; null if it is absent.
     *
     * @param sync true for a linearizable read; false for a possibly stale local one
     */
    public byte @Nullable [] read(String key, long hashKey, boolean sync) {
        return (byte[]) node.read(hashKey, key, sync);
    }

    /** Returns the write counts of each group. */
    public List<WriteCount> metrics() {
        return writes.entrySet().stream()
                .map(each -> new WriteCount(
                        each.getKey(),
                        each.getValue().total().sum(),
                        each.getValue().err().sum()))
                .toList();
    }

    /** Makes a node a voter of every group: see {@link DiskNode#join}. */
    public boolean join(long nodeID, String nodeAddr) {
        return node.join(nodeID, nodeAddr);
    }

    /** Removes a node from every group: see {@link DiskNode#remove}. */
    public boolean remove(long nodeID) {
        return node.remove(nodeID);
    }

    /** Returns the known Raft addresses by node id. */
    public Map<Long, String> addresses() {
        return node.addresses();
    }

    public HostInfo info() {
        return node.info();
    }

    @Override
    public void close() {
        node.close();
    }
}
