package io.flotilla.schedules;

import static java.util.Objects.requireNonNull;

import io.flotilla.model.EntryBlock;
import io.flotilla.model.LogStart;
import io.flotilla.model.LogWrite;
import io.flotilla.model.Membership;
import io.flotilla.model.MembershipEntry;
import io.flotilla.model.internal.EntryBlockBuilder;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.model.internal.LocalInput;
import io.flotilla.model.internal.Message;
import io.flotilla.model.internal.Update;
import io.flotilla.raft.DeferredInputs;
import io.flotilla.raft.InitialState;
import io.flotilla.raft.PeerView;
import io.flotilla.raft.RaftConfig;
import io.flotilla.raft.RaftNode;
import io.flotilla.raft.RaftObserver;
import io.flotilla.raft.RoleKind;
import io.flotilla.spi.RandomSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One {@link RaftNode}, with a disk whose writes finish when the test decides, and a state machine that lists the
 * applied entries.
 */
public final class ProtocolNode {
    private final RaftConfig config;
    private final Membership membership;
    private final RandomSource random;
    private final RaftObserver observer;
    private final Checks checks;
    private final DurableImage disk;
    private final ArrayDeque<LogWrite> writes = new ArrayDeque<>();
    /** By the write that carries them. */
    private final SortedMap<Long, List<MembershipEntry>> membershipWrites = new TreeMap<>();

    private List<MembershipEntry> savedMemberships;
    private final ArrayDeque<Update.RangeWanted> ranges = new ArrayDeque<>();
    private final List<Message> sent = new ArrayList<>();
    private final List<Update.ReadReady> reads = new ArrayList<>();
    private final List<Long> readsDropped = new ArrayList<>();
    private final List<Update.TransferEnded> transfers = new ArrayList<>();
    private final List<Long> snapshotsWanted = new ArrayList<>();
    private PeerView peers = PeerView.UNLIMITED;
    private RaftNode raft;
    private long nowNs;
    /** The clock of leases. Unlike protocol time, it advances only together with the other replicas' clocks. */
    private long realNs;

    private DeferredInputs deferred;
    private boolean hasDeferred;
    private boolean isCommitDueScheduled;
    /** The commit index at the last update. */
    private long commit;

    private long lastReadId = 1L << 40;
    private long appliedIndex;
    private long applyTo;
    private Message.@Nullable SnapshotOffer acceptedOffer;
    private boolean removed;
    private boolean gathering;

    public ProtocolNode(
            RaftConfig config, Membership membership, DurableImage disk, RandomSource random, Checks checks) {
        this(config, membership, disk, random, checks, RaftObserver.NONE);
    }

    public ProtocolNode(
            RaftConfig config,
            Membership membership,
            DurableImage disk,
            RandomSource random,
            Checks checks,
            RaftObserver observer) {
        this.config = config;
        this.membership = membership;
        this.savedMemberships = List.of(new MembershipEntry(0, 0, membership));
        this.disk = disk;
        this.random = random;
        this.checks = checks;
        this.observer = observer;
        appliedIndex = disk.terms().firstIndex() - 1;
        deferred = new DeferredInputs(config.key(), config.groupUid());
        raft = newRaft();
        settle();
    }

    /** Takes a message. */
    public void step(Message message) {
        checks.onInput(this, message);
        if (tryDefer(message)) {
            return;
        }
        replayOnALeader();
        raft.step(message, nowNs);
        settle();
        checks.onTaken(this, message);
    }

    /** Lets a steady replica defer its next inputs, as the engine does among many awake replicas. */
    void trySteady() {
        if (!isSteady()) {
            hasDeferred = false;
            isCommitDueScheduled = raft.wantsCommitDue();
            raft.trySteady(deferred);
        }
    }

    boolean isSteady() {
        return deferred.isSteady();
    }

    boolean hasDeferred() {
        return hasDeferred && isSteady();
    }

    private boolean tryDefer(Message message) {
        LogWrite write = message instanceof Message.Replicate append ? deferred.tryDefer(append, nowNs) : null;
        if (write != null) {
            checks.onWrite(this, write);
            writes.addLast(write);
        }
        boolean isDeferred = write != null
                || (message instanceof Message.ReplicateAck ack && deferred.tryDefer(ack, isCommitDueScheduled, nowNs));
        hasDeferred |= isDeferred;
        return isDeferred;
    }

    private boolean tryDeferDurable(long writeId) {
        if (!deferred.tryDeferDurable(writeId)) {
            return false;
        }
        hasDeferred = true;
        Message ack = deferred.takeAcknowledgement();
        if (ack != null) {
            checks.onSend(this, ack);
            sent.add(ack);
        }
        return true;
    }

    /** Nobody may wait for a leader's deferred inputs: their replay alone must commit, apply and send nothing. */
    private void replayOnALeader() {
        if (hasDeferred() && raft.role() == RoleKind.LEADER) {
            String before = commit + "/" + applyTo + "/" + sent.size();
            boolean wasGathering = gathering;
            gather(false);
            gathering = wasGathering;
            String after = commit + "/" + applyTo + "/" + sent.size();
            Checks.expect(
                    before.equals(after),
                    this,
                    "deferred an input that changes commit/apply/messages",
                    before + " to " + after);
        }
    }

    /** Takes a message that means nothing to it. Fails if anything at all came of it. */
    public void ignore(Message message) {
        String before = face();
        raft.step(message, nowNs);
        Checks.expect(before.equals(face()), this, "heard what is not for it", message);
        settle();
    }

    private String face() {
        return raft.role() + " " + raft.term() + " " + raft.leaderId() + " " + raft.lastIndex() + " "
                + raft.commitIndex() + " " + raft.nextDeadlineNs() + " " + raft.matchedByAll() + " " + raft.hasUpdate();
    }

    /** Takes a local input. */
    public void step(LocalInput input) {
        checks.onInput(this, input);
        if (input instanceof LocalInput.Durable durable && tryDeferDurable(durable.writeId())) {
            return;
        }
        replayOnALeader();
        raft.step(input, nowNs);
        settle();
        checks.onTaken(this, input);
    }

    /** Time passes, and a tick is given if the protocol asked for one. */
    public void advanceTo(long newNowNs) {
        nowNs = newNowNs;
        if (raft.nextDeadlineNs() - newNowNs <= 0) {
            step(new LocalInput.Tick());
        }
    }

    /** Time passes on both clocks, while the replica gets no tick. */
    void elapse(long durationNs) {
        nowNs += durationNs;
        realNs += durationNs;
    }

    /** Call before an input. As in the engine, only a group with leases gets the real time. */
    void observeClock() {
        if (raft.usesLeases()) {
            raft.observeClock(realNs);
        }
    }

    /** Calls the protocol other than by an input. */
    void use(Consumer<RaftNode> call) {
        replayOnALeader();
        call.accept(raft);
        settle();
    }

    /** Serves a read by the lease. Returns false if there is no valid one. */
    boolean readByLease() {
        boolean served = raft.usesLeases() && raft.useLease(realNs);
        if (served) {
            checks.onLeaseRead(this, raft.commitIndex());
        }
        settle();
        return served;
    }

    /** The engine starts the ids of each run at random, so here they fall with each restart. */
    long nextReadId() {
        return ++lastReadId;
    }

    void setPeers(PeerView newPeers) {
        peers = newPeers;
        raft.setPeers(peers);
    }

    /** All writes in flight become durable, with one notice. There must be one. */
    void syncAll() {
        while (writes.size() > 1) {
            save(writes.removeFirst());
        }
        sync();
    }

    /** The oldest write in flight becomes durable. @return false if there is none */
    public boolean sync() {
        LogWrite write = writes.pollFirst();
        if (write == null) {
            return false;
        }
        save(write);
        step(new LocalInput.Durable(write.writeId()));
        return true;
    }

    private void save(LogWrite write) {
        disk.save(write);
        List<MembershipEntry> memberships = membershipWrites.remove(write.writeId());
        savedMemberships = memberships == null ? savedMemberships : memberships;
        checks.onSaved(this, write);
    }

    /** The oldest range that the protocol asked for is read. @return false if there is none */
    public boolean readRange() {
        Update.RangeWanted wanted = ranges.pollFirst();
        if (wanted == null) {
            return false;
        }
        List<EntryBlock> blocks = disk.read(wanted.low(), wanted.high(), wanted.maxBytes());
        step(new LocalInput.RangeRead(wanted.member(), wanted.low(), blocks));
        return true;
    }

    /**
     * The oldest range that the protocol asked for is answered with entries of a term that they do not have. Does
     * nothing if there is none.
     */
    public void readWrongRange() {
        Update.RangeWanted wanted = ranges.pollFirst();
        if (wanted != null) {
            List<EntryBlock> blocks = new ArrayList<>();
            for (EntryBlock block : disk.read(wanted.low(), wanted.high(), wanted.maxBytes())) {
                EntryBlockBuilder builder = new EntryBlockBuilder();
                for (int i = 0; i < block.entryCount(); i++) {
                    builder.add(EntryKind.COMMAND, new byte[1]);
                }
                blocks.add(builder.build(block.firstIndex(), block.term() + 1, config.groupUid()));
            }
            step(new LocalInput.RangeRead(wanted.member(), wanted.low(), blocks));
        }
    }

    /**
     * Loses all that is not durable and begins again from the disk, with a state machine that holds up to
     * {@code applied}.
     */
    public void restart(long applied) {
        writes.clear();
        membershipWrites.clear();
        ranges.clear();
        sent.clear();
        acceptedOffer = null;
        gathering = false;
        appliedIndex = applied;
        checks.onRestart(this, applied);
        raft = newRaft();
        settle();
    }

    /**
     * Stops cleanly once all writes are durable, and restarts from its own last state. The process and the state
     * machine continue.
     */
    public void stopAndStart() {
        gather(false);
        for (LogWrite write : writes) {
            save(write);
        }
        writes.clear();
        ranges.clear();
        checks.onRestart(this, appliedIndex);
        raft = newRaft(raft.restart());
        settle();
    }

    boolean hasAcceptedOffer() {
        return acceptedOffer != null;
    }

    /** Takes the members for which the protocol has asked for a snapshot since the last call. */
    List<Long> takeSnapshotsWanted() {
        List<Long> taken = List.copyOf(snapshotsWanted);
        snapshotsWanted.clear();
        return taken;
    }

    /** The last snapshot that the protocol has decided to fetch. There must be one. */
    public Message.SnapshotOffer acceptedOffer() {
        return requireNonNull(acceptedOffer, "no snapshot was accepted");
    }

    /** Replaces the log with the accepted snapshot and restarts, as the engine does. */
    public void install(MembershipEntry snapshotMembership) {
        Message.SnapshotOffer offer = acceptedOffer();
        checks.onInstalling(this, offer);
        LogStart start = new LogStart(offer.index(), offer.indexTerm());
        writes.forEach(this::save);
        disk.save(new LogWrite(
                config.key(), config.groupUid(), disk.lastWriteId() + 1, null, start.index(), List.of(), 0, start));
        savedMemberships = List.of(snapshotMembership);
        checks.onLogReplaced(this, start.index());
        restart(start.index());
        checks.onInstalled(this, offer);
    }

    private RaftNode newRaft() {
        return newRaft(
                new InitialState(disk.hardState(), disk.terms(), disk.lastWriteId(), savedMemberships, appliedIndex));
    }

    private RaftNode newRaft(InitialState start) {
        applyTo = appliedIndex;
        lastReadId -= 1 << 20;
        deferred = new DeferredInputs(config.key(), config.groupUid());
        RaftNode started = new RaftNode(config, start, random, observer, nowNs);
        started.setPeers(peers);
        return started;
    }

    /** True once the protocol has reported that the group has removed this replica. */
    public boolean isRemoved() {
        return removed;
    }

    /** While true, inputs make up one round: nothing comes out until it is false again. */
    public void gather(boolean on) {
        gathering = on;
        settle();
    }

    /** True while the outputs of the inputs are held back. */
    public boolean isGathering() {
        return gathering;
    }

    private void settle() {
        while (!gathering && raft.hasUpdate()) {
            Update update = raft.update();
            LogWrite write = update.write;
            if (write != null) {
                checks.onWrite(this, write);
                writes.addLast(write);
                if (update.memberships != null) {
                    membershipWrites.put(write.writeId(), update.memberships);
                }
            }
            for (Message message : update.messages) {
                checks.onSend(this, message);
                sent.add(message);
            }
            for (Update.ReadReady ready : update.reads) {
                checks.onRead(this, ready);
                reads.add(ready);
            }
            removed |= update.removed;
            acceptedOffer = update.snapshotOffer != null ? update.snapshotOffer : acceptedOffer;
            readsDropped.addAll(update.readsDropped);
            ranges.addAll(update.ranges);
            snapshotsWanted.addAll(update.snapshotsWanted);
            Update.TransferEnded transfer = update.transfer;
            if (transfer != null) {
                transfers.add(transfer);
            }
            checks.onUpdate(this, update);
            applyTo = update.applyTo;
            commit = raft.commitIndex();
        }
    }

    /** Applies up to {@code count} more entries, if there are as many. @return how many */
    public int apply(int count) {
        long to = Math.min(applyTo, appliedIndex + count);
        if (to <= appliedIndex) {
            return 0;
        }
        List<EntryBlock> blocks = new ArrayList<>();
        if (!raft.collect(appliedIndex + 1, to + 1, blocks)) {
            checks.onReadToApply(this, appliedIndex + 1);
            blocks = disk.read(appliedIndex + 1, to + 1, Integer.MAX_VALUE);
        }
        int applied = (int) (to - appliedIndex);
        checks.onApply(this, appliedIndex + 1, to, blocks);
        appliedIndex = to;
        step(new LocalInput.Applied(to));
        return applied;
    }

    /** Takes the messages that the protocol has sent since the last call. */
    public List<Message> takeSent() {
        List<Message> taken = List.copyOf(sent);
        sent.clear();
        return taken;
    }

    /** The sent messages that have not been taken. */
    public List<Message> sent() {
        return sent;
    }

    public long id() {
        return config.key().replicaId();
    }

    public RaftConfig config() {
        return config;
    }

    public RaftNode raft() {
        return raft;
    }

    public DurableImage disk() {
        return disk;
    }

    public long appliedIndex() {
        return appliedIndex;
    }

    /** Everything up to here may be applied. */
    public long applyTo() {
        return applyTo;
    }

    /** The time that it knows. */
    public long nowNs() {
        return nowNs;
    }

    long realNs() {
        return realNs;
    }

    /** The membership that it began with. */
    public Membership membership() {
        return membership;
    }

    /** Writes that are not durable yet, oldest first. */
    public ArrayDeque<LogWrite> writes() {
        return writes;
    }

    /** Ranges asked for and not read. */
    public ArrayDeque<Update.RangeWanted> ranges() {
        return ranges;
    }

    public List<Update.ReadReady> reads() {
        return reads;
    }

    public List<Long> readsDropped() {
        return readsDropped;
    }

    public List<Update.TransferEnded> transfers() {
        return transfers;
    }
}
