/**
 * API: tests a sharded service on {@link io.flotilla.shards.testkit.LocalCluster real servers} or {@link
 * io.flotilla.shards.testkit.ShardSimulation in the simulator}. For its rules alone, use {@link
 * io.flotilla.shards.InMemoryShards}.
 */
@NullMarked
package io.flotilla.shards.testkit;

import org.jspecify.annotations.NullMarked;
