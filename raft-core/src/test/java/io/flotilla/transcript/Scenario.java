package io.flotilla.transcript;

import static java.util.Objects.requireNonNull;

import io.flotilla.model.EntryBlock;
import io.flotilla.model.HardState;
import io.flotilla.model.LogWrite;
import io.flotilla.model.MemberSpec;
import io.flotilla.model.Membership;
import io.flotilla.model.MembershipEntry;
import io.flotilla.model.internal.LocalInput;
import io.flotilla.model.internal.Message;
import io.flotilla.model.internal.Message.Replicate;
import io.flotilla.raft.ProtocolError;
import io.flotilla.raft.RaftConfig;
import io.flotilla.raft.RaftNode;
import io.flotilla.schedules.DurableImage;
import io.flotilla.schedules.ProtocolCluster;
import io.flotilla.schedules.ProtocolNode;
import io.flotilla.testkit.SeededRandom;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Peers that do what directives say. Every directive answers with what happened because of it; see the files.
 *
 * <pre>
 *   add-nodes voters=(1,2,3) learners=(4) prevote=true checkquorum=true inflight=256
 *             message-bytes=65536 cached-bytes=65536
 *   disk N terms=(1*3,4*2) term=T vote=V commit=C     before add-nodes: what the disk of N holds
 *   campaign N · propose N text... · read N id · transfer N to · unreachable N member
 *   compact N index · heartbeat N · commit-due N
 *   deliver [from=] [to=] [type=] [count=]   delivers what is under way now, in order · drop: the same, and loses it
 *   cut A B... · heal                   loses all messages from and to these nodes, from now on
 *   durable N [count]                  the oldest writes of N become durable · range N · apply N · restart N
 *   advance ms=1500 [N...]             time passes, at these nodes or at all
 *   inject N from=F term=T prev=I/T commit=C terms=(..)   a Replicate out of nowhere, with one entry per term
 *   stabilize [N...]                   delivers, makes durable, reads and applies until these nodes have no more to do
 *   status [N...] · log [N...] · writes N     what is the case
 *   add-nodes invariants=false         turns off the checks that assume one membership and no snapshots
 *   stabilize quiet=true               omits the output, for a scenario's setup
 *   join N · reconfigure N voters=(..) learners=(..) · members [N...]
 *   offer N to                         offers a snapshot at the commit index of N
 *   install N                          installs the offer that N has accepted
 * </pre>
 */
final class Scenario {
    private static final long NANOS_PER_MS = 1_000_000;

    private final Trace trace = new Trace();
    private final SortedMap<Long, ProtocolNode> nodes = new TreeMap<>();
    private final SortedMap<Long, DurableImage> disks = new TreeMap<>();
    private final List<Message> network = new ArrayList<>();
    private final TreeSet<Long> cut = new TreeSet<>();
    private final Map<Message.SnapshotOffer, MembershipEntry> snapshots = new HashMap<>();
    private long nowNs;

    /**
     * Runs the line.
     *
     * @return the resulting events, one per line
     */
    String run(String line) {
        Directive directive = Directive.parse(line);
        try {
            execute(directive);
        } catch (ProtocolError e) {
            trace.line("protocol error: " + e.getMessage());
        }
        gather();
        String happened = trace.take();
        return happened.isEmpty() || directive.flag("quiet", false) ? "ok\n" : happened;
    }

    private void execute(Directive d) {
        switch (d.command()) {
            case "add-nodes" -> addNodes(d);
            case "disk" -> disks.put(d.id(), disk(d));
            case "deliver" -> deliver(d, false);
            case "drop" -> deliver(d, true);
            case "cut" -> d.words().forEach(word -> cut.add(d.numberOf(word)));
            case "join" -> join(d.id());
            case "members" -> selected(d).forEach(this::members);
            case "heal" -> cut.clear();
            case "advance" -> advance(d);
            case "stabilize" -> stabilize(d);
            case "status" -> selected(d).forEach(this::status);
            case "log" -> selected(d).forEach(this::log);
            default -> executeAt(d, node(d.id()));
        }
    }

    private void executeAt(Directive d, ProtocolNode node) {
        switch (d.command()) {
            case "campaign" -> node.step(new LocalInput.Campaign());
            case "propose" -> propose(d, node);
            case "read" -> {
                trace.readAsked(node, d.number(1));
                node.step(new LocalInput.Read(d.number(1)));
            }
            case "transfer" -> node.step(new LocalInput.Transfer(d.number(1)));
            case "unreachable" -> node.step(new LocalInput.Unreachable(d.number(1)));
            case "compact" -> node.step(new LocalInput.Compact(d.number(1)));
            case "heartbeat" -> node.step(new LocalInput.HeartbeatDue());
            case "commit-due" -> node.step(new LocalInput.CommitDue());
            case "durable" -> durable(d, node);
            case "reconfigure" -> reconfigure(d, node);
            case "offer" -> offer(node, d.number(1));
            case "install" -> node.install(requireNonNull(snapshots.get(node.acceptedOffer())));
            case "range" -> node.readRange();
            case "apply" -> node.apply(Integer.MAX_VALUE);
            case "restart" -> node.restart(node.appliedIndex());
            case "writes" -> writes(node);
            case "inject" -> node.step(injected(d));
            default -> throw new AssertionError(d.command());
        }
    }

    private void addNodes(Directive d) {
        long[] voters = d.list("voters");
        long[] learners = d.list("learners");
        if (disks.isEmpty() && d.flag("invariants", true)) {
            trace.alsoCheck(voters.length);
        }
        Membership membership = new Membership(hosts(voters), hosts(learners), new TreeMap<>(), new TreeSet<>());
        for (long id : membership.all().keySet()) {
            RaftConfig config = new RaftConfig(
                    ProtocolCluster.config(id).key(),
                    ProtocolCluster.GROUP_UID,
                    ProtocolCluster.ELECTION_TIMEOUT_NS,
                    d.flag("prevote", true),
                    d.flag("checkquorum", true),
                    1 << 20,
                    (int) d.option("inflight", 256),
                    (int) d.option("message-bytes", 1 << 16),
                    (int) d.option("cached-bytes", 1 << 16));
            DurableImage disk = disks.computeIfAbsent(id, none -> new DurableImage(ProtocolCluster.GROUP_UID));
            nodes.put(id, new ProtocolNode(config, membership, disk, new SeededRandom(id), trace, trace.observer(id)));
        }
    }

    /** Adds a replica that has no log, and knows only replica 1. */
    private void join(long id) {
        Membership known =
                new Membership(hosts(new long[] {1}), hosts(new long[] {id}), new TreeMap<>(), new TreeSet<>());
        DurableImage disk = new DurableImage(ProtocolCluster.GROUP_UID);
        nodes.put(
                id,
                new ProtocolNode(
                        ProtocolCluster.config(id), known, disk, new SeededRandom(id), trace, trace.observer(id)));
    }

    private void reconfigure(Directive d, ProtocolNode node) {
        SortedMap<String, MemberSpec> target = ProtocolCluster.voters(d.list("voters"));
        hosts(d.list("learners")).values().forEach(host -> target.put(host, MemberSpec.learner("")));
        long[] all = nodes.keySet().stream().mapToLong(Long::longValue).toArray();
        node.step(new LocalInput.Reconfigure(target, ProtocolCluster.stores(all)));
    }

    private void offer(ProtocolNode node, long to) {
        RaftNode raft = node.raft();
        long index = raft.commitIndex();
        var offer = new Message.SnapshotOffer(
                ProtocolCluster.GROUP_ID,
                ProtocolCluster.GROUP_UID,
                node.id(),
                to,
                raft.term(),
                index,
                raft.termAt(index),
                1,
                0);
        snapshots.put(offer, raft.committedMembership());
        network.add(offer);
        trace.line(Trace.describe(offer));
    }

    private void members(ProtocolNode node) {
        Membership membership = node.raft().membership();
        trace.line(node.id() + " membership " + node.raft().membershipIndex() + " voters "
                + membership.voters().keySet() + " outgoing " + membership.outgoing() + " learners "
                + membership.learners().keySet());
    }

    private static SortedMap<Long, String> hosts(long[] ids) {
        SortedMap<Long, String> hosts = new TreeMap<>();
        for (long id : ids) {
            hosts.put(id, "host-" + id);
        }
        return hosts;
    }

    private static DurableImage disk(Directive d) {
        long[] terms = d.list("terms");
        long term = d.option("term", terms.length == 0 ? 0 : terms[terms.length - 1]);
        HardState hardState = new HardState(term, d.option("vote", 0), d.option("commit", 0));
        return DurableImage.of(ProtocolCluster.GROUP_UID, hardState, terms);
    }

    private void propose(Directive d, ProtocolNode node) {
        node.step(new LocalInput.Propose(ProtocolCluster.block(
                node, String.join(" ", d.words().subList(1, d.words().size())))));
    }

    private void durable(Directive d, ProtocolNode node) {
        long count = d.words().size() > 1 ? d.number(1) : 1;
        for (long i = 0; i < count && node.sync(); i++) {
            gather();
        }
    }

    private void deliver(Directive d, boolean lose) {
        gather();
        List<Message> now = new ArrayList<>();
        for (Message message : network) {
            if (now.size() < d.option("count", Integer.MAX_VALUE)
                    && d.option("from", message.from()) == message.from()
                    && d.option("to", message.to()) == message.to()
                    && message.getClass()
                            .getSimpleName()
                            .equals(d.options()
                                    .getOrDefault("type", message.getClass().getSimpleName()))) {
                now.add(message);
            }
        }
        network.removeAll(now);
        for (Message message : now) {
            if (lose) {
                trace.line("lost " + Trace.describe(message));
            } else {
                receive(message);
            }
        }
    }

    private void receive(Message message) {
        ProtocolNode receiver = node(message.to());
        receiver.step(message);
    }

    private static Message injected(Directive d) {
        String[] previous = d.options().getOrDefault("prev", "0/0").split("/", -1);
        if (previous.length != 2) {
            throw d.bad("prev=", "expected prev=INDEX/TERM");
        }
        long index = d.numberOf(previous[0]);
        List<EntryBlock> blocks = new ArrayList<>();
        for (long term : d.list("terms")) {
            index++;
            blocks.add(DurableImage.entry(ProtocolCluster.GROUP_UID, index, term));
        }
        return new Replicate(
                ProtocolCluster.GROUP_ID,
                ProtocolCluster.GROUP_UID,
                d.option("from", 0),
                d.id(),
                d.option("term", 0),
                d.numberOf(previous[0]),
                d.numberOf(previous[1]),
                d.option("commit", 0),
                blocks);
    }

    private void advance(Directive d) {
        nowNs += d.option("ms", 0) * NANOS_PER_MS;
        selected(d).forEach(node -> node.advanceTo(nowNs));
    }

    private void stabilize(Directive d) {
        List<ProtocolNode> which = selected(d);
        boolean moved = true;
        while (moved) {
            moved = false;
            gather();
            List<Message> now = new ArrayList<>();
            for (Message message : network) {
                if (which.contains(node(message.to()))) {
                    now.add(message);
                }
            }
            network.removeAll(now);
            for (Message message : now) {
                receive(message);
                moved = true;
            }
            for (ProtocolNode node : which) {
                moved |= node.sync();
                moved |= node.readRange();
                moved |= node.apply(Integer.MAX_VALUE) > 0;
            }
        }
    }

    private void status(ProtocolNode node) {
        RaftNode raft = node.raft();
        trace.line(node.id() + " " + raft.role() + " term " + raft.term() + " leader " + raft.leaderId() + " commit "
                + raft.commitIndex() + " applied " + node.appliedIndex() + " durable " + raft.durableIndex() + " last "
                + raft.lastIndex() + ": " + (raft.obstacles(nowNs).isEmpty() ? "ok" : raft.obstacles(nowNs)));
    }

    /** The node's durable entries, as runs of one term. */
    private void log(ProtocolNode node) {
        StringBuilder text = new StringBuilder(node.id() + " log");
        long first = node.disk().terms().firstIndex();
        long last = node.disk().lastIndex();
        long start = first;
        for (long index = first; index <= last; index++) {
            if (index == last || node.disk().termAt(index + 1) != node.disk().termAt(index)) {
                text.append(" ").append(start == index ? "" : start + "..").append(index);
                text.append("/t").append(node.disk().termAt(index));
                start = index + 1;
            }
        }
        trace.line(text.toString());
    }

    private void writes(ProtocolNode node) {
        StringBuilder text = new StringBuilder(node.id() + " has in flight");
        for (LogWrite write : node.writes()) {
            text.append(" #").append(write.writeId());
        }
        trace.line(text.toString());
    }

    private List<ProtocolNode> selected(Directive d) {
        List<ProtocolNode> which = new ArrayList<>();
        for (String word : d.words()) {
            which.add(node(d.numberOf(word)));
        }
        return which.isEmpty() ? List.copyOf(nodes.values()) : which;
    }

    private void gather() {
        for (ProtocolNode node : nodes.values()) {
            for (Message message : node.takeSent()) {
                if (cut.contains(message.from()) || cut.contains(message.to())) {
                    trace.line("lost " + Trace.describe(message));
                } else {
                    network.add(message);
                }
            }
        }
    }

    private ProtocolNode node(long id) {
        ProtocolNode node = nodes.get(id);
        if (node == null) {
            throw new IllegalArgumentException(
                    "no node " + id + " among " + Arrays.toString(nodes.keySet().toArray()));
        }
        return node;
    }
}
