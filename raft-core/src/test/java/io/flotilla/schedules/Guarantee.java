package io.flotilla.schedules;

/** Raft's guarantees (thesis Figure 3.2 and §6.4). Each rule of {@link SafetyChecks} supports one of them. */
public enum Guarantee {
    /** A term has at most one leader, because a replica casts at most one durable vote in it. */
    ELECTION_SAFETY,
    /** Two logs with the same term at one index are equal up to that index. A leader only appends. */
    LOG_MATCHING,
    /** A committed entry is durable on a quorum, and is in the log of each leader of a later term. */
    LEADER_COMPLETENESS,
    /** All replicas apply the same committed entries in the same order. */
    STATE_MACHINE_SAFETY,
    /** A read sees every entry that was committed before the read began. */
    LINEARIZABLE_READS
}
