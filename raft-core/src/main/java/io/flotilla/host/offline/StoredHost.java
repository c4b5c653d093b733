package io.flotilla.host.offline;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.codec.RecordCodec;
import io.flotilla.codec.StoredRecord;
import io.flotilla.codec.StoredRecord.GroupRecord;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.engine.identity.HostIdentity;
import io.flotilla.engine.identity.RecordKeys;
import io.flotilla.engine.runtime.FileDirectoryGuard;
import io.flotilla.engine.runtime.SplitMixRandom;
import io.flotilla.host.replicas.StateDirectories;
import io.flotilla.model.ReplicaKey;
import io.flotilla.spi.DirectoryGuard;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbException;
import io.flotilla.spi.RandomSource;
import io.flotilla.spi.RecoveredLog;
import io.flotilla.spi.WriteBatch;
import io.flotilla.spi.WriteBatch.RecordWrite;
import io.flotilla.statemachine.directory.ReplicaDirectory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The locked data directory of a stopped host, with its metadata records and logs. Not thread safe. */
public final class StoredHost {
    private static final Logger LOG = LoggerFactory.getLogger(StoredHost.class);

    final NodeHostConfig config;
    private final DirectoryGuard.Guarded directory;
    final LogDb store;
    /** The current metadata records, by key. */
    final SortedMap<String, byte[]> records;
    /** The current logs, by group and replica. */
    final SortedMap<ReplicaKey, RecoveredLog> logs = new TreeMap<>(StoredHost::compare);

    /** Null for a host that was never started. */
    private @Nullable HostIdentity identity;

    private boolean closed;

    private StoredHost(NodeHostConfig config, DirectoryGuard.Guarded directory, LogDb store) throws LogDbException {
        this.config = config;
        this.directory = directory;
        this.store = store;
        this.records = new TreeMap<>(store.records());
        store.recovered().forEach(log -> logs.put(log.key(), log));
        if (!records.isEmpty() || !logs.isEmpty()) {
            identity = establishIdentity();
        }
    }

    private static int compare(ReplicaKey one, ReplicaKey other) {
        int byGroup = Long.compare(one.groupId(), other.groupId());
        return byGroup != 0 ? byGroup : Long.compare(one.replicaId(), other.replicaId());
    }

    public static StoredHost open(NodeHostConfig config) {
        DirectoryGuard configured = config.directoryGuard();
        DirectoryGuard.Guarded directory =
                (configured != null ? configured : new FileDirectoryGuard()).guard(config.directory());
        LogDb store = null;
        try {
            store = config.logDb().open(config.directory().resolve("log"));
            return new StoredHost(config, directory, store);
        } catch (LogDbException e) {
            release(store, directory);
            throw new FlotillaException.BadDirectory(String.valueOf(e.getMessage()), e);
        } catch (RuntimeException | Error e) {
            release(store, directory);
            throw e;
        }
    }

    GroupRecord groupRecord(long groupId) {
        requireOpen();
        String key = RecordKeys.groupKey(groupId);
        if (!records.containsKey(key)) {
            throw new FlotillaException.UnknownGroup(groupId);
        }
        return record(key, GroupRecord.class);
    }

    <R extends StoredRecord> R record(String key, Class<R> type) {
        byte[] bytes = records.get(key);
        return HostIdentity.decode(key, bytes == null ? new byte[0] : bytes, type);
    }

    /**
     * The directory that holds a replica's state; null if the library knows none, or it may belong to another host.
     * That of a shared store holds other replicas too.
     */
    @Nullable
    ReplicaDirectory directoryOf(ReplicaKey replica) {
        StoredRecord.DirectoryRecord record = directoryRecord(replica);
        Path root = record == null ? null : StateDirectories.rootOf(config.directory(), record);
        if (root == null) {
            return null;
        }
        return isInSharedStore(replica)
                ? ReplicaDirectory.ofSharedStore(root)
                : new ReplicaDirectory(root, replica.groupId(), replica.replicaId());
    }

    boolean isInSharedStore(ReplicaKey replica) {
        StoredRecord.DirectoryRecord record = directoryRecord(replica);
        return record != null && record.shared();
    }

    private StoredRecord.@Nullable DirectoryRecord directoryRecord(ReplicaKey replica) {
        String key = RecordKeys.directoryKey(replica);
        return records.containsKey(key) ? record(key, StoredRecord.DirectoryRecord.class) : null;
    }

    public static void put(WriteBatch batch, String key, StoredRecord record) {
        batch.records().add(new RecordWrite(key, RecordCodec.encode(record)));
    }

    /** The host's identity. It is created now if the directory is new. */
    HostIdentity identity() {
        HostIdentity known = identity;
        if (known == null) {
            try {
                known = establishIdentity();
            } catch (LogDbException e) {
                throw writeFailed(e);
            }
            identity = known;
        }
        return known;
    }

    private HostIdentity establishIdentity() throws LogDbException {
        RandomSource random = config.random();
        return HostIdentity.establish(
                store,
                config.directory(),
                config.deployment(),
                config.hostId(),
                random != null ? random : SplitMixRandom.seededBySystem());
    }

    void save(WriteBatch batch) {
        try {
            store.save(batch);
        } catch (LogDbException e) {
            throw writeFailed(e);
        }
        for (RecordWrite write : batch.records()) {
            byte[] value = write.value();
            if (value == null) {
                records.remove(write.key());
            } else {
                records.put(write.key(), value);
            }
        }
    }

    private static FlotillaException writeFailed(LogDbException cause) {
        return new FlotillaException.Unavailable(
                Outcome.UNKNOWN, "the log store cannot be written: " + cause.getMessage(), cause);
    }

    void requireOpen() {
        if (closed) {
            throw new FlotillaException.Stopped(Outcome.NOT_APPLIED, "this StoppedHost is closed");
        }
    }

    public void close() {
        if (!closed) {
            closed = true;
            release(store, directory);
        }
    }

    private static void release(@Nullable LogDb store, DirectoryGuard.Guarded directory) {
        try {
            if (store != null) {
                store.close();
            }
        } catch (LogDbException e) {
            LOG.warn("cannot close the log store: {}", e.getMessage()); // everything that was written is durable
        }
        try {
            directory.release();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot release the data directory lock", e);
        }
    }
}
