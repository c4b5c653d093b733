package io.flotilla.example.benchmark;

import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** A cluster under load, with three replicas per group. Groups and replicas are numbered from 0. Thread safe. */
interface Target {
    int REPLICAS = 3;

    /** Returns the last known leader; -1 for none. */
    int leader(int group);

    /** Proposes at one replica; completes when the command is applied there. */
    CompletableFuture<?> propose(int group, int replica, byte[] payload);

    /** Reads linearizably at one replica. */
    CompletableFuture<?> read(int group, int replica);

    /** Transfers leadership. Completes when the transfer has succeeded or failed. */
    CompletableFuture<?> moveLeader(int group, int toReplica);

    /** The engine's counters, summed over all hosts; empty if there are none. */
    default Map<String, Long> counters() {
        return Map.of();
    }

    /** The number of commands that one replica's state machine has applied. */
    long applied(int group, int replica);
}
