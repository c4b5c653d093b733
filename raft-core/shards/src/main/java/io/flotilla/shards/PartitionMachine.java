package io.flotilla.shards;

import io.flotilla.rocksdb.ReadView;
import io.flotilla.rocksdb.WriteView;
import io.flotilla.statemachine.Result;
import org.jspecify.annotations.Nullable;

/**
 * A state machine that sees one partition at a time: the rows of one routing key. Partitions move between groups, so
 * keep no replicated state in its fields.
 */
public interface PartitionMachine {
    /**
     * Applies one committed command. It must be deterministic. Calls to one instance run one at a time. An exception
     * quarantines the replica, which stops all keys of its group, so reject an invalid command through its result.
     */
    Result update(PartitionCommand command, WriteView partition) throws Exception;

    /** Answers a query. It may overlap updates and other lookups. An exception fails only this read. */
    byte @Nullable [] lookup(byte[] query, ReadView partition) throws Exception;
}
