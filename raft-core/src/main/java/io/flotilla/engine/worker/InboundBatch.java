package io.flotilla.engine.worker;

import io.flotilla.codec.HostRequest;
import io.flotilla.codec.HostResponse;
import io.flotilla.engine.identity.PeerIncarnations;
import io.flotilla.model.internal.Message;
import java.util.ArrayList;
import java.util.List;

/** The messages of one frame for one step worker's groups. Filled by the transport thread, then immutable. */
public final class InboundBatch {
    /** The heap of a decoded message without entries, roughly. */
    private static final int MESSAGE_BYTES = 96;

    public final String fromHost;
    /** The store incarnation in the sender's latest handshake. */
    public final long fromStore;
    /**
     * Whether {@link #fromStore} is the first store seen for the host. A member without a recorded store is bound to
     * its host's first store.
     */
    public final boolean isFirstStore;
    /** The length of the frame, which bounds the memory of this batch. */
    int bytes;

    public final List<Message> messages = new ArrayList<>();
    public final List<HostRequest> requests = new ArrayList<>(0);
    public final List<HostResponse> responses = new ArrayList<>(0);

    public InboundBatch(String fromHost, PeerIncarnations pins, int bytes) {
        this.fromHost = fromHost;
        this.fromStore = pins.latestStoreOf(fromHost);
        this.isFirstStore = pins.isFirstStore(fromHost, fromStore);
        this.bytes = bytes;
    }

    /** Removes the entries from all appends, so that their replicas reject them. */
    void refuseEntries() {
        if (!messages.isEmpty()) {
            messages.replaceAll(message -> message instanceof Message.Replicate append ? append.probeAfter() : message);
            bytes = Math.min(bytes, messages.size() * MESSAGE_BYTES);
        }
    }

    public Invitation invitation(Message.Invite invite) {
        return new Invitation(
                invite.groupId(), invite.groupUid(), invite.to(), invite.from(), fromHost, fromStore, false);
    }

    public Invitation invitation(HostRequest.WitnessInvite invite) {
        return new Invitation(
                invite.groupId(), invite.groupUid(), invite.to(), invite.from(), fromHost, fromStore, true);
    }
}
