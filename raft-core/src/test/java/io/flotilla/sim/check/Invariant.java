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
    ELECTED("who leads has the votes of a majority of the members"),
    ONE_VOTE("a replica votes for one candidate a term, whatever happens to it"),
    TERMS_NEVER_FALL("a durable term never falls, and nobody tells one that is not durable"),
    /** Thesis §3.8. */
    PERSIST_BEFORE_PROMISE("what a vote or an acknowledgement promises is on disk before it leaves"),

    // logs
    /** Thesis Figure 3.2. */
    LEADER_APPEND_ONLY("a leader never overwrites its own log"),
    /** Thesis Figure 3.2. */
    LOG_MATCHING("logs that share the index and term of an entry are equal up to it"),
    /** Thesis Figure 3.2. */
    LEADER_COMPLETENESS("a new leader has every entry that is committed"),
    /** Thesis §3.6.2. */
    COMMIT_RULE("committed is what a quorum has durably, up to an entry of the leader's own term"),
    COMMITTED_STAYS("a committed entry stays as it is, on the disks of a quorum"),
    /** Ongaro 2014, Figure 5.3. */
    NOTHING_LEFT_OUT("a log begins anew behind what is committed, and only if it had less"),
    NO_HOLES("a log has every index between its first and its last"),
    LOCAL_ORDER("a replica applies no more than is committed, and neither index falls"),

    // membership
    /** Thesis §4.3. */
    ONE_CHANGE("members change step by step, and each step is committed before the next"),
    GONE_FOR_GOOD("a replica that was removed, or whose disk was lost, never comes back, and nobody gets its id"),

    // state machines
    /** Thesis Figure 3.2. */
    STATE_MACHINE_SAFETY("every machine applies the committed commands, in order and once"),
    DETERMINISM("the same commands make the same state and the same answers"),

    // clients
    LINEARIZABLE("every operation takes effect at one moment between its call and its answer"),
    FRESH_READS("a read sees all that was committed or shown before it was asked"),
    APPLIED_ONCE("a command that was asked for once is committed once"),
    ACKNOWLEDGED_STAYS("what was acknowledged is committed"),
    NO_PHANTOMS("what was refused, or never asked for, is not committed"),
    CALLS_END("every call ends once, in time, with what belongs to it"),

    // hosts
    LIVENESS("hosts that reach each other serve their groups, and soon"),
    NO_VAIN_WORK("nobody stands, leads or works where nothing can come of it"),
    BOUNDED("what a host holds has a limit, and is given back when it is done"),
    RECOVERY("a crash takes nothing that was durable, and adds nothing"),
    LOUD_DAMAGE("what is damaged, lost or failed is not used as if it were whole"),
    ISOLATION("nothing meant for one group, replica or incarnation reaches another"),
    WELL_FORMED("hosts send what can be decoded, and take no call that makes no sense"),
    STAYS_UP("no thread, replica or host fails without a cause"),

    // optional features
    /** Thesis §6.4.1. */
    LEASE("a lease ends before another leader is elected"),
    WITNESS("a witness never stores payloads or state, leads, or serves reads"),

    // a fleet of hosts
    ELECTABLE("after any membership change, a full voter with a restored state machine can win an election"),
    DELETED_SAFELY("a replica is deleted, and a host is dropped, only when the group no longer needs it"),
    CONVERGES("after faults end, replicas and placement converge without any request"),
    FAULT_CONTAINED("one faulty host or stuck move does not stop groups that have a healthy quorum"),
    HONEST_HEALTH("health reports a host that cannot serve, and a move that cannot proceed, with the reason");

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
