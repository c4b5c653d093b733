package io.flotilla.shards;

/**
 * A committed command for one partition. The receiver owns both arrays.
 *
 * @param key the routing key
 * @param payload what the caller has proposed
 * @param revision at least 1. It rises with each command of a partition, also across moves, restores and repairs
 *     or a restore
 * @param applicationVersion as {@link io.flotilla.statemachine.Command#applicationVersion}. A move never lowers it
 */
@SuppressWarnings("ArrayRecordComponent") // compare the arrays, not the records
public record PartitionCommand(byte[] key, byte[] payload, long revision, int applicationVersion) {}
