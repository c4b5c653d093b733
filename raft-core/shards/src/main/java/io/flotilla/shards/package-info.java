/**
 * Routes commands by key, and changes the number of groups online. Write a {@link io.flotilla.shards.PartitionMachine},
 * run it with {@link io.flotilla.shards.ShardServer}, and call it with {@link io.flotilla.shards.Shards}.
 *
 * <p>The package has these parts. The client, and every class that it uses, needs neither RocksDB nor the server.
 *
 * <ul>
 *   <li><b>Client:</b> {@code Shards}, {@code TypedShards}, {@code VersionedCommand}, {@code Sender}, {@code Router},
 *       {@code Routes}, {@code Finder}, {@code StatusReader}, {@code ShardStatus}, {@code KeyPage}, {@code MatchPage}.
 *   <li><b>Formats and calls that all parts share:</b> {@code Envelope}, {@code Wire}, {@code RowKeys}, {@code Names},
 *       {@code FindQuery}, {@code Ranges}, {@code ShardMap}, {@code ShardState}, {@code Report},
 *       {@code ResizePlanner}, {@code ShardIds}, {@code ShardCalls}, {@code RouteSurvey}, {@code Poll},
 *       {@code ShardScheduler}.
 *   <li><b>The application's interfaces:</b> {@code PartitionMachine}, {@code TypedPartitionMachine},
 *       {@code PartitionCommand}, {@code Partition}, {@code PartitionReader}, {@code EventSink}, {@code EventBatch},
 *       {@code Event}.
 *   <li><b>State machines:</b> {@code MapMachine}, {@code ShardMachine}, {@code Step}, {@code Pages},
 *       {@code PartitionUpdates}, {@code PartitionView}, {@code PartitionChanges}, {@code KeyScans}.
 *   <li><b>Timers, events, index terms and request ids:</b> {@code HiddenKeys}, {@code HiddenRows},
 *       {@code HiddenTotals}, {@code EventTable}, {@code Features}.
 *   <li><b>Drivers, which run on leaders:</b> {@code LeaderTask}, {@code LeaderWork}, {@code ShardTasks},
 *       {@code MapDriver}, {@code SourceDriver}, {@code Pace}, {@code Room}, {@code ShardLimits}, {@code Adoption},
 *       {@code EventRelay}, {@code SinkCalls}.
 *   <li><b>Repair:</b> {@code Reconciliation}, {@code Census}, {@code Registry}, {@code Registration},
 *       {@code Survivors}, {@code Tombstones}.
 *   <li><b>Server and access control:</b> {@code ShardServer}, {@code ShardService}, {@code ShardAccess},
 *       {@code KeyAccess}, {@code PayloadChecks}, {@code ShardHealth}.
 *   <li><b>For tests:</b> {@code InMemoryShards}, {@code MemoryStore}, {@code MemoryReplica}.
 * </ul>
 *
 * @since 0.7
 */
@NullMarked
package io.flotilla.shards;

import org.jspecify.annotations.NullMarked;
