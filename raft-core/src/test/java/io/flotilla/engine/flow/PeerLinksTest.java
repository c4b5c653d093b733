package io.flotilla.engine.flow;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.buffer.ByteView;
import io.flotilla.codec.FrameCodec;
import io.flotilla.codec.FrameType;
import io.flotilla.codec.Receipt;
import io.flotilla.spi.BadFrameException;
import io.flotilla.spi.FrameParts;
import io.flotilla.testkit.CapturedTransport;
import io.flotilla.testkit.TestFrames;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The credit of one host's links, with peers that the test plays. */
class PeerLinksTest {
    private static final long MS = 1_000_000;
    private static final int WINDOW_BYTES = 4 << 20;
    private static final int FRAME_BYTES = 16 << 10;

    /** The last request for a receipt, by host. */
    private final Map<String, byte[]> requests = new TreeMap<>();

    private long nowNs = MS;
    private final PeerLinks links = new PeerLinks(
            new CapturedTransport() {
                @Override
                public boolean send(String hostId, FrameParts frame) {
                    byte[] bytes = TestFrames.bytes(frame);
                    if (bytes[FrameCodec.TYPE_OFFSET] == FrameType.RECEIPT_REQUEST.code()) {
                        requests.put(hostId, bytes);
                    }
                    return true;
                }
            },
            () -> nowNs,
            WINDOW_BYTES,
            7);
    private final PeerSender sender = connect("b");

    private PeerSender connect(String host) {
        links.onHandshake(host);
        return new PeerSender(links.link(host), () -> nowNs, () -> {});
    }

    /** Sends frames until the credit is used up, and returns their bytes. */
    private static long fill(PeerSender to, Priority priority) {
        FrameParts frame = new FrameParts();
        frame.add(new byte[FRAME_BYTES], 0, FRAME_BYTES);
        long bytes = 0;
        while (bytes < 2 * WINDOW_BYTES && to.tryAcquire(priority, FRAME_BYTES) && to.send(frame)) {
            bytes += FRAME_BYTES;
        }
        return bytes;
    }

    private Receipt.Request lastRequest() throws BadFrameException {
        byte[] bytes = Objects.requireNonNull(requests.get("b"));
        return Receipt.Request.decode(new ByteView(bytes), 0, bytes.length);
    }

    private void confirm(Receipt.Request request, long windowBytes) throws BadFrameException {
        nowNs += MS;
        byte[] bytes = TestFrames.bytes(new Receipt(request, nowNs, windowBytes).encode());
        links.onFrame("b", FrameType.RECEIPT, new ByteView(bytes), 0, bytes.length);
    }

    @Test
    void aHundredPeersThatGiveNoCreditHoldLittleAndAreReported() throws BadFrameException {
        for (int peer = 0; peer < 100; peer++) {
            assertThat(fill(connect("p" + peer), Priority.FRESH)).isEqualTo(SendWindow.MIN_BYTES);
        }
        nowNs += 3_000 * MS;
        fill(sender, Priority.FRESH);
        confirm(lastRequest(), WINDOW_BYTES);

        assertThat(fill(sender, Priority.FRESH)).isGreaterThan(SendWindow.MIN_BYTES);
        assertThat(links.describeProblems())
                .hasSize(100)
                .allMatch(problem -> problem.kind() == ProblemKind.LINK_IMPAIRED);
    }

    @ParameterizedTest
    @CsvSource({"1048576, 1048576", "9223372036854775807, 4194304", "-1, 65536"})
    void theWindowStaysWithinTheLimitsOfBothHosts(long offeredBytes, long expectedBytes) throws BadFrameException {
        for (int round = 0; round < 8; round++) {
            fill(sender, Priority.FRESH);
            confirm(lastRequest(), offeredBytes);
        }

        assertThat(fill(sender, Priority.FRESH)).isEqualTo(expectedBytes);
    }

    @Test
    void aReceiptForDataThatWasNeverSentIsRejectedAndReported() throws BadFrameException {
        fill(sender, Priority.FRESH);
        Receipt.Request real = lastRequest();

        assertThatThrownBy(() -> confirm(
                        new Receipt.Request(real.connection(), real.sentBytes() + 1, 0, 0, real.sentNs()),
                        WINDOW_BYTES))
                .isInstanceOf(BadFrameException.class);
        assertThat(fill(sender, Priority.FRESH)).isZero();
        assertThat(links.describeProblems())
                .singleElement()
                .returns("b", Problem::host)
                .returns(ProblemKind.LINK_IMPAIRED, Problem::kind);
    }

    @Test
    void aPeerThatExceedsItsWindowIsRejectedAndReported() throws BadFrameException {
        ByteView frame = new ByteView(new byte[1 << 20]);
        for (int i = 0; i < 8; i++) {
            links.onFrame("b", FrameType.MESSAGES, frame, 0, frame.capacity());
        }

        assertThatThrownBy(() -> links.onFrame("b", FrameType.MESSAGES, frame, 0, frame.capacity()))
                .isInstanceOf(BadFrameException.class);
        assertThat(links.describeProblems())
                .singleElement()
                .returns("b", Problem::host)
                .returns(ProblemKind.LINK_IMPAIRED, Problem::kind);
    }

    @Test
    void aNewConnectionHasNewCreditAndIgnoresOldReceipts() throws BadFrameException {
        fill(sender, Priority.FRESH);
        Receipt.Request old = lastRequest();
        links.onConnectionChanged("b");

        assertThat(links.heldCreditBytes()).isZero();
        assertThat(fill(sender, Priority.FRESH)).isEqualTo(SendWindow.MIN_BYTES);
        confirm(old, WINDOW_BYTES);
        assertThat(fill(sender, Priority.FRESH)).isZero();
    }

    @ParameterizedTest
    @CsvSource({"FRESH, BULK", "BULK, FRESH"})
    void eachPriorityKeepsAShareOfAFullWindow(Priority first, Priority second) {
        fill(sender, first);

        assertThat(fill(sender, second)).isEqualTo(SendWindow.MIN_BYTES / 4);
    }

    @Test
    void groupsTakeTurnsByBytesAndKeepTheirOwnOrder() {
        List<String> order = new ArrayList<>();
        sender.await(Priority.FRESH, 1, 1000, Waiter.of(() -> true, () -> order.add("1 large")));
        sender.await(Priority.FRESH, 1, 10, Waiter.of(() -> true, () -> order.add("1 small")));
        sender.await(Priority.FRESH, 2, 10, Waiter.of(() -> true, () -> order.add("2 small")));
        sender.await(Priority.FRESH, 3, 10, Waiter.of(() -> false, () -> order.add("destroyed")));
        sender.serveWaiters();

        assertThat(order).containsExactly("2 small", "1 large", "1 small");
    }

    @Test
    void aHeldReservationShowsInTheGaugeThatTheCampaignChecks() {
        PeerSender.Reservation held = sender.reserve(100);
        assertThat(links.heldCreditBytes()).isEqualTo(100);

        held.release(40);
        sender.endIteration();
        assertThat(links.heldCreditBytes()).isZero();
    }

    @ParameterizedTest
    @CsvSource({"0, false", "50, true"})
    void lateReceiptsShowAFullLinkOnlyIfTheWorkerIsNotBusy(long iterationMs, boolean grows) throws BadFrameException {
        sender.probe();
        confirm(lastRequest(), WINDOW_BYTES);
        PeerSender busy = new PeerSender(links.link("b"), () -> nowNs - iterationMs * MS, () -> {});
        fill(busy, Priority.FRESH);
        nowNs += 100 * MS;
        confirm(lastRequest(), WINDOW_BYTES);

        assertThat(fill(busy, Priority.FRESH) > SendWindow.MIN_BYTES).isEqualTo(grows);
    }

    @Test
    void aRoundTripThatIsTooLongForTheElectionTimeoutIsReported() throws BadFrameException {
        sender.probe();
        nowNs += 249 * MS;
        confirm(lastRequest(), WINDOW_BYTES);
        assertThat(links.describeProblems()).isEmpty();

        links.timings().onReplicaStarted(500 * MS);
        assertThat(links.describeProblems()).singleElement().asString().contains("250 ms", "timeout of 500 ms");
    }

    @Test
    void timeoutsGrowWithTheRoundTripAndTheElectionTimeout() throws BadFrameException {
        assertThat(links.timings().responseTimeoutNs()).isEqualTo(1_000 * MS);
        sender.probe();
        nowNs += 399 * MS;
        confirm(lastRequest(), WINDOW_BYTES);
        assertThat(links.timings().responseTimeoutNs()).isEqualTo(1_600 * MS);

        links.timings().onReplicaStarted(5_000 * MS);
        assertThat(links.timings().responseTimeoutNs()).isEqualTo(5_000 * MS);
    }
}
