package io.flotilla.compatibility;

import io.flotilla.logdb.LmdbLogDb;
import io.flotilla.model.EntryBlock;
import io.flotilla.model.ReplicaKey;
import io.flotilla.spi.AgentRunner;
import io.flotilla.spi.FrameParts;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbException;
import io.flotilla.spi.LogDbFactory;
import io.flotilla.spi.LogSize;
import io.flotilla.spi.RecoveredLog;
import io.flotilla.spi.StoreCapacity;
import io.flotilla.spi.StoreInfo;
import io.flotilla.spi.Transport;
import io.flotilla.spi.TransportException;
import io.flotilla.spi.TransportFactory;
import io.flotilla.spi.TransportListener;
import io.flotilla.spi.WriteBatch;
import io.flotilla.transport.NettyTransport;
import io.flotilla.transport.NettyTransportConfig;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * The custom log store and transport of host b in {@code library-hosts-33cc8c10}. Like an application that was compiled
 * against that release, they inherit the default of every method that was added later.
 */
final class ReleasedPlugins {
    /** The disk size that the log store reports. */
    static final long DISK_BYTES = 100 << 20;

    /** The limit of release 0.5, which the compiler copied into applications. */
    private static final int MAX_FRAME_BYTES = 1 << 20;

    private ReleasedPlugins() {}

    static LogDbFactory logStore() {
        return directory -> new SmallStore(LmdbLogDb.factory().open(directory));
    }

    static TransportFactory transport() {
        TransportFactory netty = NettyTransport.factory(NettyTransportConfig.loopback());
        return (deployment, hostId, address, clock) ->
                new LimitedTransport(netty.create(deployment, hostId, address, clock));
    }

    private record SmallStore(LogDb inner) implements LogDb {
        @Override
        public String layout() {
            return inner.layout();
        }

        @Override
        public List<RecoveredLog> recovered() {
            return inner.recovered();
        }

        @Override
        public SortedMap<String, byte[]> records() {
            return inner.records();
        }

        @Override
        public void save(WriteBatch batch) throws LogDbException {
            inner.save(batch);
        }

        @Override
        public List<EntryBlock> read(ReplicaKey key, long low, long high, int maxBytes) throws LogDbException {
            return inner.read(key, low, high, maxBytes);
        }

        @Override
        public StoreInfo info() {
            return inner.info();
        }

        @Override
        public @Nullable LogSize sizeOf(ReplicaKey key, long lastIndex) {
            return inner.sizeOf(key, lastIndex);
        }

        @Override
        public StoreCapacity capacity() {
            return new StoreCapacity(DISK_BYTES, StoreCapacity.UNKNOWN.heapBytesPerBlock());
        }

        @Override
        public void close() throws LogDbException {
            inner.close();
        }
    }

    private record LimitedTransport(Transport inner) implements Transport {
        @Override
        public void start(TransportListener listener) throws TransportException {
            inner.start(listener);
        }

        @Override
        public void setAddresses(Map<String, String> addresses) {
            inner.setAddresses(addresses);
        }

        @Override
        public boolean send(String hostId, FrameParts frame) {
            return frame.totalLength() <= MAX_FRAME_BYTES && inner.send(hostId, frame);
        }

        @Override
        public long sendQueueBytes(String hostId) {
            return inner.sendQueueBytes(hostId);
        }

        @Override
        public void flush() {
            inner.flush();
        }

        @Override
        public @Nullable AgentRunner eventLoopRunner() {
            return null;
        }

        @Override
        public String localAddress() {
            return inner.localAddress();
        }

        @Override
        public Map<String, ConnectionInfo> connections() {
            return inner.connections();
        }

        @Override
        public void close() {
            inner.close();
        }
    }
}
