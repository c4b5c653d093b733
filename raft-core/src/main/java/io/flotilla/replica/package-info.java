/**
 * Internal: a running replica: passes inputs to the protocol ({@code io.flotilla.raft.RaftNode}) and turns each
 * {@code Update} into messages, log writes, apply tasks and responses.
 *
 * <p>The package is flat, because many of its classes refer to each other. Its parts are:
 *
 * <ul>
 *   <li>the replica: {@code Replica}, {@code ReplicaHandle}, {@code ReplicaServices}, {@code HostResources},
 *       {@code GroupWork}, {@code Scheduled}, {@code TimerWheel}, {@code SleepState} and {@code SteadyState};
 *   <li>requests: {@code PendingRequests}, {@code Callers}, {@code Responder}, {@code Completions} and
 *       {@code TimedOutCommands};
 *   <li>writes: {@code ProposalBatcher}, {@code PendingProposals}, {@code CommandRun}, {@code LargeCommandGate},
 *       {@code Preparations}, {@code PrepareBatch}, {@code SpaceGate} and {@code SpacePause};
 *   <li>reads: {@code PendingReads}, {@code IndexedReads}, {@code LookupTask} and {@code CommitBarrier};
 *   <li>applying: {@code ApplyFeed}, {@code ApplyTask}, {@code ApplyBatchSize}, {@code ApplyLag}, {@code AppliedLog},
 *       {@code LeaderEvents}, {@code RequiredVersions}, {@code GroupClock} and {@code TimerGrace};
 *   <li>membership: {@code PendingChanges}, {@code PendingChange}, {@code FeatureChange}, {@code MembershipTargets},
 *       {@code MemberHosts} and {@code MemberPeers};
 *   <li>leadership: {@code HandOver}, {@code PendingLeadershipTransfer}, {@code LagMonitor} and {@code ServingState};
 *   <li>snapshots: {@code Snapshots}, {@code SnapshotServices}, {@code SnapshotTask}, {@code SnapshotFaults},
 *       {@code SnapshotOffers}, {@code SnapshotSupplier}, {@code SnapshotTransfer}, {@code OutgoingTransfers},
 *       {@code SnapshotRunner} and {@code FailedRestore};
 *   <li>compaction: {@code RetainedLog}, {@code RetentionWindow}, {@code CompactionGrace} and {@code WaitingLog};
 *   <li>status: {@code ReplicaPhase}, {@code ReplicaStatus}, {@code StatusPublisher}, {@code PeerStatus},
 *       {@code KnownPeers} and {@code MatchIndexes}.
 * </ul>
 */
@NullMarked
package io.flotilla.replica;

import org.jspecify.annotations.NullMarked;
