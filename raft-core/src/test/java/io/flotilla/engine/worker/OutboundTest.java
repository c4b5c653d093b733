package io.flotilla.engine.worker;

import static org.assertj.core.api.Assertions.as;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.INTEGER;

import io.flotilla.codec.HostRequest;
import io.flotilla.config.Limits;
import io.flotilla.engine.flow.PeerLinks;
import io.flotilla.model.EntryBlock;
import io.flotilla.model.internal.EntryBlockBuilder;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.model.internal.Message;
import io.flotilla.spi.FrameParts;
import io.flotilla.spi.Transport;
import io.flotilla.testkit.CapturedTransport;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/**
 * Assignment of messages to frames, and tracking of unsent requests. Their callers are notified that nothing happened,
 * so that must be true of each.
 */
class OutboundTest {
    private final ArrayDeque<Boolean> taken = new ArrayDeque<>();
    /** Of control frames, which overtake others, and of others. */
    private final List<Integer> controlBytes = new ArrayList<>();

    private final List<Integer> dataBytes = new ArrayList<>();
    private int flushes;
    private final Transport transport = new CapturedTransport() {
        @Override
        public boolean send(String hostId, FrameParts frame) {
            (frame.isControl() ? controlBytes : dataBytes).add(frame.totalLength());
            return taken.remove();
        }

        @Override
        public void flush() {
            flushes++;
        }
    };
    private final Outbound outbound = new Outbound(new PeerLinks(transport, () -> 0, 1 << 20, 1), () -> 0, () -> {});

    @Test
    void messageWithoutEntriesUsesAControlFrame() {
        taken.addAll(List.of(true, true));
        EntryBlock block = EntryBlockBuilder.single(EntryKind.COMMAND, new byte[1_000], 1, 3, 7);
        outbound.send("h2", new Message.Replicate(1, 7, 1, 2, 3, 0, 0, 0, List.of(block)));
        outbound.send("h2", new Message.RequestVote(2, 7, 1, 2, 3, 0, 0, false));
        outbound.flush();
        assertThat(controlBytes).singleElement(as(INTEGER)).isLessThan(1_000);
        assertThat(dataBytes).singleElement(as(INTEGER)).isGreaterThan(1_000);
        assertThat(flushes).isEqualTo(1);
        outbound.flush();
        assertThat(flushes).as("with nothing to send").isEqualTo(1);
    }

    /** Completing a request on another thread, or between iterations, must wake the worker to send the response. */
    @Test
    void onlyTheWorkersThreadIsInItsTurnAndOnlyUntilTheFlush() {
        assertThat(outbound.isInIteration()).isFalse();
        outbound.beginIteration();
        assertThat(outbound.isInIteration()).isTrue();
        assertThat(CompletableFuture.supplyAsync(outbound::isInIteration).join())
                .isFalse();
        outbound.flush();
        assertThat(outbound.isInIteration()).isFalse();
    }

    @Test
    void requestInAnAcceptedFrameCountsAsSent() {
        taken.addAll(List.of(true, false));
        sendInFramesOfTheirOwn(1, 2);
        assertThat(outbound.unsentRequestIds()).containsExactly(2L);
    }

    @Test
    void requestInTheFrameAfterADroppedOneCountsAsSent() {
        taken.addAll(List.of(false, true));
        sendInFramesOfTheirOwn(3, 4);
        assertThat(outbound.unsentRequestIds()).containsExactly(3L);
    }

    private void sendInFramesOfTheirOwn(long... requestIds) {
        for (long id : requestIds) {
            outbound.send("h2", new HostRequest.Propose(id, 1, 7, 1_000, new byte[Limits.MAX_PAYLOAD_BYTES]));
        }
        outbound.flush();
        assertThat(taken).as("frames that were not sent").isEmpty();
    }
}
