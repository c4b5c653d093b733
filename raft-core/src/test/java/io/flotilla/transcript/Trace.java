package io.flotilla.transcript;

import io.flotilla.model.EntryBlock;
import io.flotilla.model.HardState;
import io.flotilla.model.LogWrite;
import io.flotilla.model.internal.Message;
import io.flotilla.model.internal.Message.Heartbeat;
import io.flotilla.model.internal.Message.HeartbeatResponse;
import io.flotilla.model.internal.Message.PreVote;
import io.flotilla.model.internal.Message.PreVoteResponse;
import io.flotilla.model.internal.Message.ReadIndexRequest;
import io.flotilla.model.internal.Message.ReadIndexResponse;
import io.flotilla.model.internal.Message.Replicate;
import io.flotilla.model.internal.Message.ReplicateAck;
import io.flotilla.model.internal.Message.ReplicateReject;
import io.flotilla.model.internal.Message.RequestVote;
import io.flotilla.model.internal.Message.VoteResponse;
import io.flotilla.model.internal.Update;
import io.flotilla.raft.RaftObserver;
import io.flotilla.raft.RoleKind;
import io.flotilla.schedules.Checks;
import io.flotilla.schedules.ProtocolNode;
import io.flotilla.schedules.SafetyChecks;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Records each action of the nodes as a line, and also checks it. */
final class Trace implements Checks {
    private final StringBuilder lines = new StringBuilder();
    private @Nullable SafetyChecks checks;
    private Checks safety = Checks.NONE;

    /** Checks all that follows, too: possible when the nodes begin with empty disks. */
    void alsoCheck(int voters) {
        checks = new SafetyChecks(voters);
        safety = checks;
    }

    /** A read is about to be asked for. */
    void readAsked(ProtocolNode node, long readId) {
        if (checks != null) {
            checks.onReadAsked(node, readId);
        }
    }

    void line(String text) {
        lines.append(text).append('\n');
    }

    /** Takes the lines that were recorded since the last call. */
    String take() {
        String taken = lines.toString();
        lines.setLength(0);
        return taken;
    }

    /** Records the roles of one node, and the inputs that it rejects. */
    RaftObserver observer(long id) {
        return new RaftObserver() {
            @Override
            public void onLeadership(RoleKind role, long term, long leader) {
                line(id + " is " + role + " in term " + term + (leader == 0 ? "" : ", leader " + leader));
            }

            @Override
            public void onIgnored(Object input, String reason) {
                String what = input instanceof Message message ? describe(message) : input.toString();
                line(id + " ignores " + what + ": " + reason);
            }
        };
    }

    @Override
    public void onSend(ProtocolNode node, Message message) {
        safety.onSend(node, message);
        line(describe(message));
    }

    @Override
    public void onWrite(ProtocolNode node, LogWrite write) {
        safety.onWrite(node, write);
        StringBuilder text = new StringBuilder(node.id() + " writes #" + write.writeId());
        HardState hardState = write.hardState();
        if (hardState != null) {
            text.append(" term ").append(hardState.term()).append(" vote ").append(hardState.vote());
        }
        if (write.compactTo() > 0) {
            text.append(" compact to ").append(write.compactTo());
        }
        line(text.append(blocks(write.blocks())).toString());
    }

    @Override
    public void onSaved(ProtocolNode node, LogWrite write) {
        safety.onSaved(node, write);
        line(node.id() + " saved #" + write.writeId());
    }

    @Override
    public void onUpdate(ProtocolNode node, Update update) {
        safety.onUpdate(node, update);
        if (update.applyTo > node.applyTo()) {
            line(node.id() + " may apply to " + update.applyTo);
        }
        for (Long dropped : update.readsDropped) {
            line(node.id() + " drops read " + dropped);
        }
        for (Update.RangeWanted range : update.ranges) {
            line(node.id() + " wants [" + range.low() + ", " + range.high() + ") for " + range.member());
        }
        update.snapshotsWanted.forEach(member -> line(node.id() + " wants a snapshot for " + member));
        if (update.snapshotOffer != null) {
            line(node.id() + " fetches the snapshot");
        }
        if (update.changeRefused != null) {
            line(node.id() + " refuses the change: " + update.changeRefused.reason());
        }
        if (update.removed) {
            line(node.id() + " is removed");
        }
        Update.TransferEnded transfer = update.transfer;
        if (transfer != null) {
            line(node.id() + (transfer.success() ? " transferred to " : " did not transfer to ") + transfer.target()
                    + ": " + transfer.reason());
        }
    }

    @Override
    public void onApply(ProtocolNode node, long first, long last, List<EntryBlock> blocks) {
        safety.onApply(node, first, last, blocks);
    }

    @Override
    public void onRead(ProtocolNode node, Update.ReadReady ready) {
        safety.onRead(node, ready);
        line(node.id() + " reads " + ready.readId() + " at " + ready.index());
    }

    @Override
    public void onRestart(ProtocolNode node, long applied) {
        safety.onRestart(node, applied);
        line(node.id() + " restarts");
    }

    /** A message in one line. */
    static String describe(Message message) {
        return message.from() + "->" + message.to() + " " + message.getClass().getSimpleName() + " t" + message.term()
                + details(message);
    }

    private static String details(Message message) {
        return switch (message.kind()) {
            case REPLICATE -> {
                Replicate m = (Replicate) message;
                yield " after " + m.previousIndex() + "/t" + m.previousTerm() + " commit " + m.commit()
                        + blocks(m.blocks());
            }
            case REPLICATE_ACK -> " match " + ((ReplicateAck) message).matchIndex();
            case REPLICATE_REJECT -> {
                ReplicateReject m = (ReplicateReject) message;
                yield " rejected " + m.rejectedIndex() + " hint " + m.hintIndex() + "/t" + m.hintTerm();
            }
            case HEARTBEAT -> {
                Heartbeat m = (Heartbeat) message;
                yield " commit " + m.commit() + read(m.readSequence());
            }
            case HEARTBEAT_RESPONSE -> read(((HeartbeatResponse) message).readSequence());
            case PRE_VOTE -> {
                PreVote m = (PreVote) message;
                yield " last " + m.lastIndex() + "/t" + m.lastTerm();
            }
            case REQUEST_VOTE -> {
                RequestVote m = (RequestVote) message;
                yield " last " + m.lastIndex() + "/t" + m.lastTerm() + (m.transfer() ? " transfer" : "");
            }
            case PRE_VOTE_RESPONSE -> ((PreVoteResponse) message).granted() ? " granted" : " refused";
            case VOTE_RESPONSE -> ((VoteResponse) message).granted() ? " granted" : " refused";
            case READ_INDEX_REQUEST -> " request " + ((ReadIndexRequest) message).requestId();
            case READ_INDEX_RESPONSE -> {
                ReadIndexResponse m = (ReadIndexResponse) message;
                yield " request " + m.requestId() + " index " + m.index();
            }
            case TIMEOUT_NOW, MATCHED_BY_ALL, REMOVED, INVITE, LAG_REPORT -> "";
            case SNAPSHOT_OFFER -> " index " + ((Message.SnapshotOffer) message).index();
        };
    }

    private static String read(long sequence) {
        return sequence == 0 ? "" : " read " + sequence;
    }

    private static String blocks(List<EntryBlock> blocks) {
        StringBuilder text = new StringBuilder();
        for (EntryBlock block : blocks) {
            text.append(" [")
                    .append(block.firstIndex())
                    .append(block.entryCount() == 1 ? "" : ".." + block.lastIndex())
                    .append(" t")
                    .append(block.term())
                    .append(']');
        }
        return text.toString();
    }
}
