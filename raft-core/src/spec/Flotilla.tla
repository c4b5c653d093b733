------------------------------ MODULE Flotilla ------------------------------
(***************************************************************************)
(* One Raft group with Flotilla's four departures from the textbook:       *)
(* witnesses, a replicated lease duration, joint consensus with learners   *)
(* and leader removal, and the read shortcut between two replicas. Each    *)
(* action names the class in io.flotilla.raft that implements it.          *)
(*                                                                         *)
(* The network records what has been sent, and never forgets it. A replica *)
(* may act on any such message at any time, again, or never. That covers   *)
(* delay, reordering, duplication and loss.                                *)
(*                                                                         *)
(* Rules that only hold a replica back are left out: pre-vote,             *)
(* CheckQuorum, flow control, waiting for learners to catch up, and the    *)
(* second copy before a witness is fed. Followers persist in the same      *)
(* step, because they answer only afterwards.                              *)
(*                                                                         *)
(* The code also takes steps that the model lacks. It adopts a term from   *)
(* a heartbeat or a response, sends TimeoutNow to several replicas in one  *)
(* term, and changes the members and the lease in one entry.               *)
(* Not modelled: snapshots, wiped disks, reassigned ids, clock drift, a    *)
(* follower's commit index, and the ids that match a response to its read  *)
(* or lease renewal.                                                       *)
(***************************************************************************)
EXTENDS Naturals, Sequences, FiniteSets

CONSTANTS
    Replicas,       \* positive numbers; replica 1 leads term 1
    Witnesses,
    InitialVoters,  \* here and below, voters include witnesses
    Targets,        \* the sets of voters that a membership change may ask for
    Demoted,        \* the voters that stay as learners instead of leaving
    InitialLease,   \* in clock ticks; 0 for none
    Leases,         \* the durations that may be set
    MaxTerm,
    MaxRequests,    \* commands, membership changes and lease changes together
    MaxEntries,     \* per AppendEntries message
    Options,        \* any of "commands", "crashes", "reads" and "transfers"
    Faults          \* the rules that are switched off, to show that the checks can fail

VARIABLES
    term, role, log,  \* by replica
    sinceLeader,      \* by replica: the ticks since it last answered a leader
    round,            \* by replica: the round that renews its lease
    requests, votes,  \* network: RequestVote messages, and granted votes
    sent,             \* network, by term: the leader's log
    fed,              \* network, by term: how much of that log was sent to witnesses
    acked,            \* network, by term and replica: the highest durable index reported
    timeoutNow,       \* network, by term: the target of a leadership transfer, or 0
    commit,           \* by term: the leader's commit index, once it is in its term; else 0
    read,             \* the one ReadIndex read
    requestCount

leaseVars == <<sinceLeader, round>>
voteVars  == <<requests, votes, timeoutNow>>
logVars   == <<log, sent, fed, acked, commit, requestCount>>
vars      == <<term, role, leaseVars, voteVars, logVars, read>>

Terms == 1..MaxTerm
Max(S) == CHOOSE x \in S : \A y \in S : y <= x
Min2(a, b) == IF a < b THEN a ELSE b
Prefix(l, n) == SubSeq(l, 1, n)
LastTerm(l) == IF l = <<>> THEN 0 ELSE l[Len(l)].term
MaxLease == Max(Leases \cup {InitialLease})

NoRound == [active |-> FALSE, age |-> 0, informed |-> {}, answered |-> {}]
NoRead  == [from |-> 0, term |-> 0, mustSee |-> 0, index |-> 0, answered |-> {}]

-----------------------------------------------------------------------------
(* Memberships. Each entry carries the one that is in force from it on.    *)

InitialMembership ==
    [voters |-> InitialVoters, outgoing |-> {}, learners |-> {}, target |-> InitialVoters, lease |-> InitialLease]

\* MembershipLog.current: the last one in the log, committed or not.
Membership(s) == log[s][Len(log[s])].membership
MembershipIndex(s) == Max({i \in DOMAIN log[s] : i = 1 \/ log[s][i].membership # log[s][i - 1].membership})
Voters(m) == m.voters \cup m.outgoing
Members(m) == Voters(m) \cup m.learners
EverMembers(l) == UNION {Members(l[i].membership) : i \in DOMAIN l}
Removed(l) == EverMembers(l) \ Members(l[Len(l)].membership)

\* Quorum
IsMajority(S, of) == of # {} => 2 * Cardinality(S \cap of) > Cardinality(of)
IsQuorum(S, m) == IsMajority(S, m.voters) /\ ("jointQuorum" \in Faults \/ IsMajority(S, m.outgoing))

\* MembershipLog.mayLead, for a replica that knows the given commit index.
MayLead(s, known) == s \notin Witnesses /\ s \in UNION {Voters(log[s][i].membership) : i \in known..Len(log[s])}

\* RaftLog.isUpToDate
IsUpToDate(lastTerm, lastIndex, s) ==
    lastTerm > LastTerm(log[s]) \/ (lastTerm = LastTerm(log[s]) /\ lastIndex >= Len(log[s]))

\* MembershipChange.isSettled
IsSettled(s) == commit[term[s]] >= MembershipIndex(s)

\* MembershipChange.isLeaderRemoved: a leader steps down when its removal or demotion is committed.
Leads(s) == role[s] = "leader" /\ (IsSettled(s) => s \in Voters(Membership(s)))

\* LeaseClock.forbidsVoting
IsBoundByLease(s) == log[s] # <<>> /\ sinceLeader[s] < Membership(s).lease

\* The longest log that any leader has committed.
Committed == LET t == CHOOSE t \in Terms : \A u \in Terms : commit[u] <= commit[t] IN Prefix(sent[t], commit[t])

Init ==
    LET first == <<[term |-> 1, membership |-> InitialMembership]>> IN
    /\ term = [s \in Replicas |-> 1]
    /\ role = [s \in Replicas |-> IF s = 1 THEN "leader" ELSE "follower"]
    /\ log = [s \in Replicas |-> IF s \in InitialVoters THEN first ELSE <<>>]
    /\ sinceLeader = [s \in Replicas |-> MaxLease]
    /\ round = [s \in Replicas |-> NoRound]
    /\ requests = {} /\ votes = {}
    /\ sent = [t \in Terms |-> IF t = 1 THEN first ELSE <<>>]
    /\ fed = [t \in Terms |-> 1]
    /\ acked = [t \in Terms |-> [s \in Replicas |-> IF t = 1 /\ s \in InitialVoters THEN 1 ELSE 0]]
    /\ timeoutNow = [t \in Terms |-> 0]
    /\ commit = [t \in Terms |-> IF t = 1 THEN 1 ELSE 0]
    /\ read = NoRead
    /\ requestCount = 0

Become(s, newRole, t) == role' = [role EXCEPT ![s] = newRole] /\ term' = [term EXCEPT ![s] = t]
Revoke(s) == round' = [round EXCEPT ![s] = NoRound]

\* Leader.append. The entry is sent at once. With crashes, the leader's own copy becomes durable later.
AppendEntry(s, m) ==
    LET longer == Append(log[s], [term |-> term[s], membership |-> m]) IN
    /\ log' = [log EXCEPT ![s] = longer]
    /\ sent' = [sent EXCEPT ![term[s]] = longer]
    /\ acked' = IF "crashes" \in Options THEN acked ELSE [acked EXCEPT ![term[s]][s] = Len(longer)]
    /\ IF m = Membership(s) THEN UNCHANGED round ELSE Revoke(s)
    /\ UNCHANGED <<sinceLeader, voteVars, fed, commit, read>>

-----------------------------------------------------------------------------
(* Elections                                                               *)

\* Election.campaign and Follower.onTimeoutNow. The replica may know of no commit, so also a removed one can campaign.
Campaign(s) ==
    LET t == term[s] + 1
        transfer == timeoutNow[term[s]] = s IN
    /\ t <= MaxTerm /\ MayLead(s, 1)
    /\ transfer \/ ~IsBoundByLease(s)
    /\ Become(s, "candidate", t) /\ Revoke(s)
    /\ requests' = requests \cup
        {[from |-> s, term |-> t, lastTerm |-> LastTerm(log[s]), lastIndex |-> Len(log[s]), transfer |-> transfer]}
    /\ votes' = votes \cup {[from |-> s, to |-> s, term |-> t]}
    /\ UNCHANGED <<sinceLeader, timeoutNow, logVars, read>>

\* Election.onRequestVote. Learners and witnesses vote too. A replica adopts the term even if it refuses the log.
Vote(s, r) ==
    /\ r.term >= term[s] /\ r.from # s /\ ~(r.term = term[s] /\ role[s] # "follower")
    /\ "doubleVote" \notin Faults => ~\E v \in votes : v.from = s /\ v.term = r.term
    /\ r.transfer \/ ~IsBoundByLease(s)
    /\ Become(s, "follower", r.term) /\ Revoke(s)
    /\ votes' = IF IsUpToDate(r.lastTerm, r.lastIndex, s)
                THEN votes \cup {[from |-> s, to |-> r.from, term |-> r.term]} ELSE votes
    /\ UNCHANGED <<sinceLeader, requests, timeoutNow, logVars, read>>

HasWon(s) ==
    /\ role[s] = "candidate"
    /\ IsQuorum({v \in Replicas : [from |-> v, to |-> s, term |-> term[s]] \in votes}, Membership(s))

\* Candidate.onVoteResponse and Raft.becomeLeader
BecomeLeader(s) ==
    /\ HasWon(s)
    /\ Become(s, "leader", term[s]) /\ AppendEntry(s, Membership(s))
    /\ UNCHANGED requestCount

\* Leader.sendTimeoutNowIfReady
Transfer(s, to) ==
    /\ "transfers" \in Options /\ Leads(s) /\ timeoutNow[term[s]] = 0
    /\ to \in Membership(s).voters \ {s} /\ acked[term[s]][to] = Len(log[s])
    /\ timeoutNow' = [timeoutNow EXCEPT ![term[s]] = to]
    /\ UNCHANGED <<term, role, leaseVars, requests, votes, logVars, read>>

\* A restart. A leader loses its entries that are not durable, although others may have them. LeaseClock.observe
\* treats the start as contact with a leader.
Crash(s) ==
    /\ "crashes" \in Options
    /\ Become(s, "follower", term[s]) /\ Revoke(s)
    /\ sinceLeader' = [sinceLeader EXCEPT ![s] = IF "restartWait" \in Faults THEN MaxLease ELSE 0]
    /\ log' = IF role[s] # "leader" THEN log ELSE
        [log EXCEPT ![s] = Prefix(@, Max({i \in DOMAIN @ : @[i].term < term[s] \/ i <= acked[term[s]][s]}))]
    /\ UNCHANGED <<voteVars, sent, fed, acked, commit, requestCount, read>>

-----------------------------------------------------------------------------
(* Replication                                                             *)

Request(s, m) ==
    /\ requestCount < MaxRequests /\ requestCount' = requestCount + 1
    /\ AppendEntry(s, m) /\ UNCHANGED <<term, role>>

\* Leader.propose
Propose(s) == "commands" \in Options /\ Leads(s) /\ Request(s, Membership(s))

\* Leader.onDurable
Persist(s) ==
    /\ Leads(s) /\ acked[term[s]][s] < Len(log[s])
    /\ acked' = [acked EXCEPT ![term[s]][s] = Len(log[s])]
    /\ UNCHANGED <<term, role, leaseVars, voteVars, log, sent, fed, commit, requestCount, read>>

\* WitnessFeed.limit: a witness gets only entries that are committed, or durable on a full voter that stays.
FeedWitnesses(s) ==
    /\ Witnesses # {} /\ Leads(s)
    /\ LET t == term[s]
           staying == Membership(s).voters \ Witnesses
           copies == IF s \in staying \/ "witnessRemoval" \in Faults THEN {s} ELSE staying
       IN fed' = [fed EXCEPT ![t] = Max({@, commit[t]} \cup {acked[t][v] : v \in copies})]
    /\ UNCHANGED <<term, role, leaseVars, voteVars, log, sent, acked, commit, requestCount, read>>

\* Follower.onReplicate, for up to MaxEntries entries of term t's leader that end at `last`. Entries beyond a message
\* that matches are kept, even if they conflict with the rest of the leader's log.
Replicate(s, t) ==
    /\ t >= term[s] /\ ~(t = term[s] /\ role[s] = "leader") /\ s \in EverMembers(sent[t])
    /\ \E last \in DOMAIN sent[t] :
        LET Has(i) == i > 0 => i <= Len(log[s]) /\ log[s][i].term = sent[t][i].term IN
        /\ last > acked[t][s] /\ (s \in Witnesses => last <= fed[t] \/ Has(last))
        /\ Has(last - Min2(last, MaxEntries))
        /\ log' = IF Has(last) THEN log ELSE [log EXCEPT ![s] = Prefix(sent[t], last)]
        /\ acked' = [acked EXCEPT ![t][s] = last]
    /\ Become(s, "follower", t) /\ Revoke(s)
    /\ UNCHANGED <<sinceLeader, voteVars, sent, fed, commit, requestCount, read>>

\* Leader.commitByCounting
Commit(s) ==
    /\ Leads(s)
    /\ \E i \in (commit[term[s]] + 1)..Len(log[s]) :
        /\ log[s][i].term = term[s]
        /\ IsQuorum({v \in Replicas : acked[term[s]][v] >= i}, Membership(s))
        /\ commit' = [commit EXCEPT ![term[s]] = i]
    /\ UNCHANGED <<term, role, leaseVars, voteVars, log, sent, fed, acked, requestCount, read>>

-----------------------------------------------------------------------------
(* Membership changes                                                      *)

MayChange(s) == Leads(s) /\ IsSettled(s) /\ Membership(s).outgoing = {}

\* MembershipChange.begin and Reconfiguration.begin: new members start as learners. It can replace an earlier target.
BeginChange(s, target) ==
    /\ MayChange(s) /\ target # Membership(s).target /\ target \cap Removed(log[s]) = {}
    /\ Request(s, [Membership(s) EXCEPT !.target = target,
                                        !.learners = (target \ Membership(s).voters) \cup (@ \cap Demoted)])

\* MembershipChange.next, with Reconfiguration.enterJoint and Reconfiguration.finish
ContinueChange(s) ==
    /\ Leads(s) /\ IsSettled(s)
    /\ LET m == Membership(s) IN
       \/ m.target # m.voters /\ AppendEntry(s, [m EXCEPT !.voters = m.target, !.outgoing = m.voters,
                                                          !.learners = (Members(m) \cap Demoted) \ m.target])
       \/ m.outgoing # {} /\ AppendEntry(s, [m EXCEPT !.outgoing = {}])
    /\ UNCHANGED <<term, role, requestCount>>

\* MembershipChange.entryForFeatures
SetLease(s, ticks) ==
    MayChange(s) /\ ticks # Membership(s).lease /\ Request(s, [Membership(s) EXCEPT !.lease = ticks])

-----------------------------------------------------------------------------
(* Leases                                                                  *)

\* LeaderLease.hasCurrentMembershipInForce
IsInformed(s, v) ==
    LET match == acked[term[s]][v] IN
    match >= MembershipIndex(s) /\ (log[s][match].term = term[s] \/ "staleLease" \in Faults)

\* LeaderLease.onRenewalSent
RenewLease(s) ==
    /\ Leads(s) /\ IsSettled(s) /\ Membership(s).lease > 0
    /\ round' = [round EXCEPT ![s] =
        [active |-> TRUE, age |-> 0, informed |-> {v \in Replicas \ {s} : IsInformed(s, v)}, answered |-> {s}]]
    /\ UNCHANGED <<term, role, sinceLeader, voteVars, logVars, read>>

\* Follower.onHeartbeat, LeaseClock.onLeaderHeard and LeaderLease.extendIfConfirmed
AnswerRenewal(s, v) ==
    /\ v \in round[s].informed /\ term[v] = term[s]
    /\ round' = [round EXCEPT ![s].answered = @ \cup {v}]
    /\ sinceLeader' = [sinceLeader EXCEPT ![v] = 0]
    /\ UNCHANGED <<term, role, voteVars, logVars, read>>

\* LeaseClock.observe
Tick ==
    /\ sinceLeader' = [s \in Replicas |-> Min2(sinceLeader[s] + 1, MaxLease)]
    /\ round' = [s \in Replicas |-> IF round[s].active /\ round[s].age + 1 < Membership(s).lease
                                    THEN [round[s] EXCEPT !.age = @ + 1] ELSE NoRound]
    /\ UNCHANGED <<term, role, voteVars, logVars, read>>

\* LeaderLease.tryUse. The code counts the quorum only once, which is the same because a membership entry revokes the lease.
HoldsLease(s) ==
    /\ round[s].active /\ IsQuorum(round[s].answered, Membership(s))
    /\ timeoutNow[term[s]] = 0 \/ "transferLease" \in Faults

-----------------------------------------------------------------------------
(* ReadIndex                                                               *)

UpdateRead(next) == read' = next /\ UNCHANGED <<term, role, leaseVars, voteVars, logVars>>
ServesRead(s) == Leads(s) /\ term[s] = read.term /\ commit[term[s]] > 0

\* ForwardedReads.send and Leader.onRead. The read must see all that is committed now. Only a read that its term's
\* leader could get wrong is started: a commit index never goes back.
StartRead(s) ==
    /\ "reads" \in Options /\ read = NoRead /\ commit[term[s]] < Len(Committed)
    /\ UpdateRead([NoRead EXCEPT !.from = s, !.term = term[s], !.mustSee = Len(Committed)])

\* ReadIndex.beginRound
BeginRead(s) ==
    ServesRead(s) /\ read.index = 0 /\ UpdateRead([read EXCEPT !.index = commit[term[s]], !.answered = {s}])

\* Follower.onHeartbeat
ConfirmRead(v) == read.index > 0 /\ term[v] <= read.term /\ UpdateRead([read EXCEPT !.answered = @ \cup {v}])

\* Leader.onReadIndexRequest and Replication.isQuorumWith: the request itself confirms the term.
TakesShortcut(s) ==
    read.from # s /\ (IsQuorum({s, read.from}, Membership(s)) \/ "shortcutQuorum" \in Faults)

-----------------------------------------------------------------------------
Next ==
    \/ Tick
    \/ \E s \in Replicas :
        \/ Campaign(s) \/ BecomeLeader(s) \/ Crash(s)
        \/ Propose(s) \/ Persist(s) \/ FeedWitnesses(s) \/ Commit(s) \/ ContinueChange(s)
        \/ RenewLease(s) \/ StartRead(s) \/ BeginRead(s) \/ ConfirmRead(s)
        \/ \E r \in requests : Vote(s, r)
        \/ \E t \in Terms : Replicate(s, t)
        \/ \E v \in Replicas : Transfer(s, v) \/ AnswerRenewal(s, v)
        \/ \E target \in Targets : BeginChange(s, target)
        \/ \E ticks \in Leases : SetLease(s, ticks)

\* TLC treats states as equal if they differ only in messages to a candidate or leader that is one no longer.
\* The acknowledgements of a removed leader still count, because Crash reads its durable index from them.
View ==
    LET IsCandidate(s, t) == role[s] = "candidate" /\ term[s] = t IN
    <<term, role, log, leaseVars, timeoutNow, sent, fed, commit, read, requestCount,
      {r \in requests : \E s \in Replicas : term[s] < r.term \/ IsCandidate(r.from, r.term)},
      {v \in votes : IsCandidate(v.to, v.term)},
      {v.from : v \in {w \in votes : term[w.from] = w.term}},
      [t \in Terms |-> IF \E s \in Replicas : term[s] = t /\ role[s] = "leader" THEN acked[t] ELSE <<>>]>>

-----------------------------------------------------------------------------
(* Properties                                                              *)

\* Nobody wins a term that has had a leader.
ElectionSafety == \A s \in Replicas : HasWon(s) => sent[term[s]] = <<>>

\* Every leader has all entries that were committed in earlier terms.
LeaderCompleteness ==
    \A t, later \in Terms : t < later /\ sent[later] # <<>> =>
        Len(sent[later]) >= commit[t] /\ Prefix(sent[later], commit[t]) = Prefix(sent[t], commit[t])

\* Whenever a leader could answer a read, the index covers all that was committed when the read began.
FreshReads ==
    \A s \in Replicas :
        /\ HoldsLease(s) => commit[term[s]] >= Len(Committed)
        /\ ServesRead(s) /\ TakesShortcut(s) => commit[term[s]] >= read.mustSee
        /\ ServesRead(s) /\ IsQuorum(read.answered, Membership(s)) => read.index >= read.mustSee

\* If all members are connected, a full voter can win the next election. This assumes the worst: removed replicas have
\* deleted their data, and the candidate knows the commit index, so it does not campaign after a demotion.
Electable ==
    LET committed == Committed
        alive == Replicas \ Removed(committed) IN
    \E s \in alive :
        /\ MayLead(s, Len(committed))
        /\ IsQuorum({v \in alive : IsUpToDate(LastTerm(log[s]), Len(log[s]), v)}, Membership(s))
=============================================================================
