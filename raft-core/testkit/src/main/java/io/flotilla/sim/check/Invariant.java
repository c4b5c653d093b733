package io.flotilla.sim.check;

/**
 * The invariants of every run. The message of a {@link io.flotilla.sim.Violation} starts with the one that was
 * violated.
 */
public enum Invariant {
    // elections
    /** Thesis Figure 3.2. */
    ELECTION_SAFETY("a term has one leader"),
    /** Thesis §3.4, §4.3. */
    ELECTED("a leader has the votes of a majority of the members"),
    ONE_VOTE("a replica votes for at most one candidate per term, even across restarts"),
    TERMS_NEVER_FALL("a durable term never decreases, and a term is durable before it is sent"),
    /** Thesis §3.8. */
    PERSIST_BEFORE_PROMISE("a vote or an acknowledgement is persisted before it is sent"),

    // logs
    /** Thesis Figure 3.2. */
    LEADER_APPEND_ONLY("a leader never overwrites its own log"),
    /** Thesis Figure 3.2. */
    LOG_MATCHING("logs that share the index and term of an entry are equal up to it"),
    /** Thesis Figure 3.2. */
    LEADER_COMPLETENESS("a new leader has every entry that is committed"),
    /** Thesis §3.6.2. */
    COMMIT_RULE("an entry commits only when a quorum has stored it and an entry of the leader's term"),
    COMMITTED_STAYS("a committed entry stays as it is, on the disks of a quorum"),
    /** Ongaro 2014, Figure 5.3. */
    NOTHING_LEFT_OUT("a snapshot resets a log only to a committed entry that the log lacks"),
    NO_HOLES("a log has every index between its first and its last"),
    LOCAL_ORDER("a replica applies no more than is committed, and neither index decreases"),

    // membership
    /** Thesis §4.3. */
    ONE_CHANGE("members change step by step, and each step is committed before the next"),
    GONE_FOR_GOOD("a replica that was removed, or whose disk was lost, never comes back, and nobody gets its id"),

    // state machines
    /** Thesis Figure 3.2. */
    STATE_MACHINE_SAFETY("every state machine applies the committed commands, in order and once"),
    DETERMINISM("the same commands make the same state and the same answers"),

    // clients
    LINEARIZABLE("every operation takes effect at one moment between its call and its answer"),
    FRESH_READS("a read sees everything that was committed or read before it began"),
    APPLIED_ONCE("a command that was proposed once is committed at most once"),
    ACKNOWLEDGED_STAYS("an acknowledged command is committed"),
    CALL_ORDER("one caller's default proposals that succeed are applied in the order of their calls"),
    SESSIONS_EXPIRE("a group closes the managed sessions that are long unused, and no call fails for that"),
    NO_PHANTOMS("a command that was rejected or never proposed is not committed"),
    CALLS_END("every call completes once, in time, with its own result"),

    // hosts
    LIVENESS("connected hosts serve their groups within a bounded time"),
    NO_VAIN_WORK("there are no needless elections, no leaders that cannot work, and no idle work"),
    BOUNDED("a host's resources are bounded, and are released after use"),
    RECOVERY("a restart recovers exactly the durable state"),
    LOUD_DAMAGE("damaged, lost or failed state is never used as if it were intact"),
    ISOLATION("nothing meant for one group, replica or incarnation reaches another"),
    WELL_FORMED("hosts send only valid frames, and reject invalid calls"),
    STAYS_UP("no thread, replica or host fails without a cause"),

    // optional features
    /** Thesis §6.4.1. */
    LEASE("a lease ends before another leader is elected"),
    WITNESS("a witness never stores payloads or state, leads, or serves reads"),
    GROUP_TIME("group time never goes back or runs fast, and every timer fires without a request"),
    TIMER_RESTART("a restarted leader continues from the time that it stored, and first grants the grace period"),
    COMPRESSION(
            "only full replicas of a group that has opted in store compressed blocks, and each is smaller and intact"),
    LEADER_TASKS(
            "leader callbacks alternate at the right log positions, and a fenced command is applied only in its term"),
    SUBSCRIPTIONS("a subscriber gets exactly the executed commands, in order and on demand, or a justified error"),

    // a fleet of hosts
    ELECTABLE("after any membership change, a full voter with a restored state machine can win an election"),
    CREATED_ONCE("a group id is bootstrapped at most once, and the registry agrees with the replicas"),
    DELETED_SAFELY("a replica is deleted, and a host is dropped, only when the group no longer needs it"),
    REPAIR_COUNT("a replica with applied entries reports how often its group was repaired"),
    KNOWN_FEATURES(
            "a host learns its peers' application versions, also from other peers, and remembers it across restarts"),
    PEERS_FORGOTTEN(
            "a host stops dialling and reporting the peers that it does not need, and still refuses their lost stores"),
    CONVERGES("after faults end, replicas and placement converge without any request"),
    SERVING_LEADERS("a replica that cannot serve is not ready, and neither gets nor keeps leadership"),
    LEADERS_AVOID_BAD_LINKS("leaders leave a throttled, cut or flapping link in bounded time, and do not oscillate"),
    DRAINED_HOST_NOT_NEEDED(
            "after a successful drain and the stop of that host, every group with a majority elects a leader"),
    FAULT_CONTAINED("one faulty host or stuck move does not stop groups that have a healthy quorum"),
    PROMPT_FAILOVER("refused connections depose no leader that a quorum hears, and a dead one before any timeout"),
    HONEST_HEALTH("health reports a host that cannot serve, and a move that cannot proceed, with the reason"),
    DIRECTORIES_WHOLE(
            "a directory state machine counts every write once through faults at any step, and no file is left over"),
    STATE_PROTECTED("damage does not spread, a foreign state is left alone, and no transfer fills a disk"),
    RESTORES_CONTAINED("a replica that cannot apply keeps its vote, bounds its log, and replaces a damaged snapshot"),
    SAFE_RESTARTS(
            "the manual's rolling restart costs no group its quorum, also during rebuilds, moves and disk losses"),
    RESTORE_IS_FINAL("no peer of the old cluster disables a restored one, and a client with one seed finds its leader"),
    GROUPS_ISOLATED("a dead, slow or hung group leaves the others their memory and threads, and no cleanup is dropped"),
    LOAD_RECOVERS("a cluster that carried its load before an outage carries it again afterwards, also on thin links"),
    FAILED_STATE("a state machine that has thrown gets no further command and no read, and its replica recovers"),
    APPLICATION_VERSIONS(
            "each command has one version, at least the required one, and no host applies or restores a newer one than its own"),
    WHOLE_COMMANDS("a command that was cut into parts reaches state machines and subscribers whole, or not at all"),
    CLIENTS_LEAVE_NOTHING("a client that has closed or died leaves no connection, memory or peer on any server"),
    SNAPSHOTS_CONTAINED(
            "groups that do not depend on a lasting snapshot fault keep serving, gain members and compact their logs"),
    RUNNING_CLIENTS("during a lasting fault, a running client soon writes, reads and receives whatever a new one does"),
    EDITED_MEMBERS_REFUSED("edited initial members start no second group, and do not stop the running one"),
    SLOW_READS("a slow query is repeated only after a fault, leaves a failed leader, and takes turns with commands"),
    MINORITY_IS_SILENT(
            "after a check, also across restarts, no read, export or new replica gets a state that differs from the majority's"),
    NEW_GROUP_VERSION(
            "a created or restored group serves only at the version that the cluster required before the call"),
    NO_FALSE_ALARM("no host has a problem while names come and go, and no group that commits waits for a quorum"),
    NO_LONE_FOUNDER("a new store bootstraps no group alone until every configured peer has answered"),
    ONE_GROUP_PER_NAME(
            "each name is linearizable through restores and repairs, its recorded changes finish and leave no group,"
                    + " and a repeated restore returns the same id"),
    GROWTH_KEEPS_COPIES("a host that is added together with a further copy of each group costs no other host a copy");

    private final String sentence;

    Invariant(String sentence) {
        this.sentence = sentence;
    }

    /** Its name and description, with which failure messages start. */
    @Override
    public String toString() {
        return name() + " (" + sentence + ")";
    }
}
