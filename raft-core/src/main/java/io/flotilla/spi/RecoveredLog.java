package io.flotilla.spi;

import io.flotilla.model.HardState;
import io.flotilla.model.ReplicaKey;
import io.flotilla.model.TermRuns;

/**
 * The stored state of one replica when the store is opened.
 *
 * @param key the replica
 * @param groupUid the groupUid of its last write
 * @param hardState the last saved term and vote, with the latest commit hint of any write
 * @param terms the log's terms, and its first and last index
 * @param lastWriteId the highest saved writeId; 0 for none
 */
public record RecoveredLog(ReplicaKey key, long groupUid, HardState hardState, TermRuns terms, long lastWriteId) {}
