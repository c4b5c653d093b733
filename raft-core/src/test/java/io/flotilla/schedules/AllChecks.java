package io.flotilla.schedules;

import io.flotilla.model.EntryBlock;
import io.flotilla.model.LogWrite;
import io.flotilla.model.Membership;
import io.flotilla.model.internal.Message;
import io.flotilla.model.internal.Update;
import java.util.List;

/** Several checks as one, asked in order. */
public final class AllChecks implements Checks {
    private final Checks[] all;

    public AllChecks(Checks... all) {
        this.all = all.clone();
    }

    @Override
    public void onInput(ProtocolNode node, Object input) {
        for (Checks each : all) {
            each.onInput(node, input);
        }
    }

    @Override
    public void onTaken(ProtocolNode node, Object input) {
        for (Checks each : all) {
            each.onTaken(node, input);
        }
    }

    @Override
    public void onSend(ProtocolNode node, Message message) {
        for (Checks each : all) {
            each.onSend(node, message);
        }
    }

    @Override
    public void onWrite(ProtocolNode node, LogWrite write) {
        for (Checks each : all) {
            each.onWrite(node, write);
        }
    }

    @Override
    public void onSaved(ProtocolNode node, LogWrite write) {
        for (Checks each : all) {
            each.onSaved(node, write);
        }
    }

    @Override
    public void onUpdate(ProtocolNode node, Update update) {
        for (Checks each : all) {
            each.onUpdate(node, update);
        }
    }

    @Override
    public void onReadToApply(ProtocolNode node, long first) {
        for (Checks each : all) {
            each.onReadToApply(node, first);
        }
    }

    @Override
    public void onApply(ProtocolNode node, long first, long last, List<EntryBlock> blocks) {
        for (Checks each : all) {
            each.onApply(node, first, last, blocks);
        }
    }

    @Override
    public void onRead(ProtocolNode node, Update.ReadReady ready) {
        for (Checks each : all) {
            each.onRead(node, ready);
        }
    }

    @Override
    public void onLeaseRead(ProtocolNode node, long index) {
        for (Checks each : all) {
            each.onLeaseRead(node, index);
        }
    }

    @Override
    public void onSnapshot(ProtocolNode node, long index, long term, Membership membership) {
        for (Checks each : all) {
            each.onSnapshot(node, index, term, membership);
        }
    }

    @Override
    public void onInstalling(ProtocolNode node, Message.SnapshotOffer offer) {
        for (Checks each : all) {
            each.onInstalling(node, offer);
        }
    }

    @Override
    public void onLogReplaced(ProtocolNode node, long index) {
        for (Checks each : all) {
            each.onLogReplaced(node, index);
        }
    }

    @Override
    public void onInstalled(ProtocolNode node, Message.SnapshotOffer offer) {
        for (Checks each : all) {
            each.onInstalled(node, offer);
        }
    }

    @Override
    public void onRestart(ProtocolNode node, long applied) {
        for (Checks each : all) {
            each.onRestart(node, applied);
        }
    }
}
