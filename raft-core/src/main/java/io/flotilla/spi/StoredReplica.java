package io.flotilla.spi;

import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * The state of one replica, reloaded from an open store.
 *
 * @param log the replica's log; null if it has none
 * @param records the requested metadata records that exist, by key
 */
public record StoredReplica(@Nullable RecoveredLog log, SortedMap<String, byte[]> records) {}
