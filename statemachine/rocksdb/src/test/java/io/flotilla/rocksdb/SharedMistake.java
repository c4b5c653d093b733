package io.flotilla.rocksdb;

import io.flotilla.rocksdb.SharedAdapter.Place;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.StoppedException;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;

/** The shared store's adapter with a planted mistake, or with none. */
enum SharedMistake {
    NONE,
    EARLY_DURABLE_INDEX {
        @Override
        SharedAdapter adapt(RocksDbStateMachine machine, Place place) {
            return new SharedAdapter(machine, place) {
                @Override
                public long durableIndex() {
                    long applied = progress().index();
                    // A sync that began before the last batch counts.
                    return place.database().hasSynced(place.database().nextSync() - 1) ? applied : 0;
                }
            };
        }
    },
    CATALOG_BEFORE_ROWS {
        @Override
        SharedAdapter adapt(RocksDbStateMachine machine, Place place) {
            return new SharedAdapter(machine, place) {
                @Override
                public void recoverFromSnapshot(InputStream in, StopSignal stop) throws IOException, StoppedException {
                    List<ReadView.Entry> rows = new ArrayList<>();
                    LastApplied progress =
                            RowStream.read(in, stop, (key, value) -> rows.add(new ReadView.Entry(key, value)));
                    try (RowInstall install = new RowInstall(place.database(), stop);
                            WriteBatch batch = new WriteBatch()) {
                        long oldCopy = rows().copy;
                        KeySpace keys = KeySpace.ofCopy(
                                install.finish(catalogKey(), oldCopy, progress).copy());
                        for (ReadView.Entry row : rows) {
                            batch.put(keys.stored(row.key()), row.value());
                        }
                        place.database().write(batch, stop);
                        place.database().dead.add(oldCopy);
                    } catch (RocksDBException e) {
                        throw new IOException(e);
                    }
                    open(stop);
                    place.database().sync(place.database().nextSync(), stop);
                }
            };
        }
    },
    SCAN_LEAVES_PREFIX {
        @Override
        SharedAdapter adapt(RocksDbStateMachine machine, Place place) {
            return new SharedAdapter(machine, place) {
                @Override
                KeySpace keysOf(long copy) {
                    return new KeySpace(KeySpace.ofCopy(copy).stored(new byte[0])) {
                        @Override
                        byte[] storedBound(byte @Nullable [] to) {
                            return to == null ? KeySpace.WHOLE.storedBound(null) : stored(to);
                        }
                    };
                }
            };
        }
    };

    SharedAdapter adapt(RocksDbStateMachine machine, Place place) {
        return new SharedAdapter(machine, place);
    }
}
