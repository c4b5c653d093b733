package io.flotilla.engine.identity;

import io.flotilla.FlotillaException;
import io.flotilla.codec.CorruptRecordException;
import io.flotilla.codec.RecordCodec;
import io.flotilla.codec.StoredRecord;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbException;
import io.flotilla.spi.RandomSource;
import io.flotilla.spi.WriteBatch;
import java.nio.file.Path;
import java.util.Map;
import java.util.SortedMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This host's identity, which is stored at its first start and never changes.
 *
 * @param deployment the deployment name
 * @param hostId the host id
 * @param storeIncarnation the unique id of the log store, generated when the store is created; never 0
 */
public record HostIdentity(String deployment, String hostId, long storeIncarnation) {
    /** Version of the layout of a host's records. */
    static final int RECORDS_VERSION = 1;

    private static final Logger LOG = LoggerFactory.getLogger(HostIdentity.class);
    private static final String HOST_KEY = "host";
    private static final String ADDRESS_KEY = "address";

    /**
     * Reads the identity from a store, or creates it if the store is new, which blocks for one commit. Refuses a store
     * that belongs to another deployment or host.
     */
    public static HostIdentity establish(
            LogDb store, Path directory, String deployment, String hostId, RandomSource random) throws LogDbException {
        byte[] bytes = store.records().get(HOST_KEY);
        if (bytes == null) {
            if (!store.recovered().isEmpty() || !store.records().isEmpty()) {
                throw new FlotillaException.BadDirectory(
                        "data directory " + directory
                                + " holds logs but no host identity record; it is damaged or not a host's data directory",
                        null);
            }
            return create(store, deployment, hostId, random);
        }
        StoredRecord.HostRecord found = decode(HOST_KEY, bytes, StoredRecord.HostRecord.class);
        if (found.version() > RECORDS_VERSION) {
            throw new FlotillaException.BadDirectory(
                    "data directory " + directory + " has records of version " + found.version()
                            + ", but this release supports up to " + RECORDS_VERSION + "; use a newer release",
                    null);
        }
        if (!found.deployment().equals(deployment) || !found.hostId().equals(hostId)) {
            throw new FlotillaException.BadDirectory(
                    "data directory " + directory + " belongs to host \"" + found.hostId() + "\" of deployment \""
                            + found.deployment() + "\"; the configuration says host \"" + hostId + "\" of deployment \""
                            + deployment + "\"",
                    null);
        }
        return new HostIdentity(deployment, hostId, found.storeIncarnation());
    }

    private static HostIdentity create(LogDb store, String deployment, String hostId, RandomSource random)
            throws LogDbException {
        long incarnation = random.nextLong();
        while (incarnation == 0) {
            incarnation = random.nextLong();
        }
        HostIdentity identity = new HostIdentity(deployment, hostId, incarnation);
        WriteBatch batch = new WriteBatch();
        batch.records().add(identity.recordWrite());
        store.save(batch);
        return identity;
    }

    /** The write that stores this identity. */
    public WriteBatch.RecordWrite recordWrite() {
        return new WriteBatch.RecordWrite(
                HOST_KEY,
                RecordCodec.encode(new StoredRecord.HostRecord(RECORDS_VERSION, deployment, hostId, storeIncarnation)));
    }

    /**
     * Decodes a metadata record.
     *
     * @throws FlotillaException.BadDirectory if it is damaged
     */
    public static <R extends StoredRecord> R decode(String key, byte[] bytes, Class<R> type) {
        try {
            return RecordCodec.decode(bytes, type);
        } catch (CorruptRecordException e) {
            throw new FlotillaException.BadDirectory(
                    "the data directory's record \"" + key + "\" is damaged: " + e.getMessage(), e);
        }
    }

    /** Records the listen address. A change is allowed and logged, and blocks for a commit. */
    public void recordAddress(LogDb store, String address) throws LogDbException {
        byte[] bytes = store.records().get(ADDRESS_KEY);
        String before = null;
        if (bytes != null) {
            before =
                    decode(ADDRESS_KEY, bytes, StoredRecord.AddressRecord.class).address();
        }
        if (address.equals(before)) {
            return;
        }
        if (before != null) {
            LOG.info("host {} now listens on {} (was {})", hostId, address, before);
        }
        WriteBatch batch = new WriteBatch();
        batch.records()
                .add(new WriteBatch.RecordWrite(
                        ADDRESS_KEY, RecordCodec.encode(new StoredRecord.AddressRecord(address))));
        store.save(batch);
    }

    /** Whether peers have invited this store, or accepted it in place of a lost one. */
    public static boolean hasJoined(Map<String, byte[]> records) {
        byte[] bytes = records.get(RecordKeys.joinedKey());
        if (bytes != null) {
            decode(RecordKeys.joinedKey(), bytes, StoredRecord.PinRecord.class); // decoded only to detect corruption
        }
        return bytes != null;
    }

    /** Loads the persisted store incarnations and features of the peers. */
    public static PeerIncarnations readIncarnations(SortedMap<String, byte[]> records, HostIdentity identity) {
        return readIncarnations(records, identity, 0);
    }

    /** As the other {@code readIncarnations}, for a host with that application version. */
    public static PeerIncarnations readIncarnations(
            SortedMap<String, byte[]> records, HostIdentity identity, int applicationVersion) {
        PeerIncarnations pins =
                new PeerIncarnations(identity.hostId(), identity.storeIncarnation(), applicationVersion);
        for (Map.Entry<String, byte[]> entry : records.entrySet()) {
            if (entry.getKey().startsWith(RecordKeys.PIN_PREFIX)) {
                StoredRecord.PinRecord pin = decode(entry.getKey(), entry.getValue(), StoredRecord.PinRecord.class);
                pins.onPinDurable(pin.hostId(), pin.storeIncarnation());
            } else if (entry.getKey().startsWith(RecordKeys.PINNED_BY_PREFIX)) {
                StoredRecord.PinnedByRecord by =
                        decode(entry.getKey(), entry.getValue(), StoredRecord.PinnedByRecord.class);
                pins.onPinnedByDurable(by.hostId(), by.storeIncarnation());
            } else if (entry.getKey().startsWith(RecordKeys.FEATURES_PREFIX)) {
                StoredRecord.FeaturesRecord peer =
                        decode(entry.getKey(), entry.getValue(), StoredRecord.FeaturesRecord.class);
                pins.restoreFeatures(peer.hostId(), peer.features());
            }
        }
        pins.restore(records);
        return pins;
    }
}
