package io.flotilla.shards;

import io.flotilla.ClientAccess;

/**
 * Decides by routing key which reads and commands of clients a server accepts. It must not block. A search calls it for
 * each key, on the threads of the leader's lookups, so it must be thread safe.
 */
@FunctionalInterface
public interface KeyAccess {
    /**
     * Accepts a request by returning, and refuses it as {@link ClientAccess#check} does.
     *
     * @param request its payload is the command or query for the {@link PartitionMachine}
     * @param key the routing key; empty for a listing or an export of all keys
     */
    void check(ClientAccess.Request request, byte[] key);
}
