/** API: state machines that keep their state in RocksDB. Start with {@link io.flotilla.rocksdb.RocksDbStores}. */
@NullMarked
package io.flotilla.rocksdb;

import org.jspecify.annotations.NullMarked;
