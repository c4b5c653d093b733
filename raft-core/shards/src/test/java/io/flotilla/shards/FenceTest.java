package io.flotilla.shards;

import static io.flotilla.shards.Lists.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.shards.format.Delivery;
import io.flotilla.shards.format.Delivery.Verdict;
import io.flotilla.shards.format.Envelope;
import io.flotilla.shards.format.Origin;
import io.flotilla.shards.format.Ranges;
import io.flotilla.shards.format.Receiver;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.format.ShardState;
import io.flotilla.shards.format.Wire;
import io.flotilla.shards.machine.MemoryStore;
import io.flotilla.shards.machine.ShardMachine;
import io.flotilla.shards.machine.Step;
import io.flotilla.shards.mailbox.ReleaseLog;
import io.flotilla.shards.partition.HiddenKeys;
import io.flotilla.shards.partition.HiddenRows;
import io.flotilla.shards.partition.HiddenTotals;
import io.flotilla.statemachine.testkit.CommandList;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Late attempts at one receiving group, which starts in format 3. */
class FenceTest {
    private static final long GROUP = 8;

    private final MemoryStore store = new MemoryStore();
    private final ShardMachine machine = new ShardMachine(new Scripts(), ShardMachine.Context.alone(GROUP));
    private long index;

    @BeforeEach
    void upgrade() {
        ShardState state = new ShardState();
        state.owned = Ranges.EMPTY.with(0, Ranges.END, Ranges.IN);
        state.featuresVersion = 0;
        store.put(RowKeys.state(), state.stored());
        apply(new Step.Upgrade(0, 17, 18).encode());
    }

    @Test
    void slowAttemptOutlastsManyReleaseRecordsOnlyInFormat4() {
        IntStream.rangeClosed(0, ReleaseLog.SLOTS).forEach(id -> deliverAndRelease(id, id + 1));
        assertThat(deliver(0, message(5_000))).containsExactly(Verdict.WAIT);

        apply(new Step.RaiseFormat(4).encode());
        long noted = fence();
        IntStream.range(1_000, 2_000).forEach(id -> deliverAndRelease(id, id + 1));

        assertThat(deliver(noted, message(5_000))).containsExactly(Verdict.DONE);
        assertThat(deliver(noted, message(1_000))).containsExactly(Verdict.WAIT);
        assertThat(deliver(noted, message(1_999))).containsExactly(Verdict.WAIT);
    }

    @Test
    void attemptFromFormat3IsNotAppliedAgainInFormat4() {
        deliverAndRelease(1, 2);
        apply(new Step.RaiseFormat(4).encode());
        assertThat(deliver(0, message(1))).containsExactly(Verdict.WAIT);

        deliverAndRelease(2, 3);
        assertThat(deliver(0, message(1))).containsExactly(Verdict.WAIT);
        assertThat(store.get(HiddenKeys.releaseSlot(1))).isNull();
    }

    @Test
    void trimmingTheReleaseLogAtAnyTimeOnlyRefusesAttempts() {
        apply(new Step.RaiseFormat(4).encode());
        deliverAndRelease(0, 3);
        deliverAndRelease(3, 6);
        for (long upTo : List.of(1L, 3L, 2L, 4L, 1_000L)) {
            apply(new Step.ForgetReleases(upTo).encode());
            assertThat(deliver(0, message(0))).containsExactly(Verdict.WAIT);
            assertThat(deliver(3, message(5))).containsExactly(Verdict.WAIT);
        }

        assertThat(loggedRows()).isZero();
        assertThat(deliver(fence(), message(6))).containsExactly(Verdict.DONE);
    }

    @Test
    void releaseLogIsBoundedEvenIfNoLeaderTrimsIt() {
        apply(new Step.RaiseFormat(4).encode());
        int batch = 1_024;
        int rows = ReleaseLog.MAX_RELEASES / batch;
        deliverAndRelease(0, batch);
        CommandList entry = new CommandList(++index, List.of(new byte[0]));
        entry.next();
        HiddenRows hidden = new HiddenRows(store, entry.command());
        IntStream.rangeClosed(0, rows)
                .forEach(any -> new ReleaseLog(store, hidden, true).append(new byte[batch * Integer.BYTES]));
        hidden.flush();

        assertThat(loggedRows()).isEqualTo(rows);
        assertThat(deliver(0, message(0))).containsExactly(Verdict.WAIT);
        assertThat(deliver(2L * batch, message(-1))).containsExactly(Verdict.DONE);
    }

    /** The sender has moved: its new group releases a message that its old group repeats. */
    @Test
    void joinedAttemptAppliesNoMessageThatItOrAnEarlierOneReleases() {
        deliver(0, message(1));
        deliverAndRelease(2, 3);
        List<Delivery> parts = List.of(
                new Delivery(GROUP, 0, fence(), List.of(release(1), message(3))),
                new Delivery(GROUP, 0, 0, List.of(message(1), message(2))));

        assertThat(Delivery.split(parts, answer(Delivery.join(parts)).verdicts()))
                .containsExactly(List.of(Verdict.DONE, Verdict.DONE), List.of(Verdict.DONE, Verdict.WAIT));
        assertThat(HiddenTotals.read(store).toStatus().messageIds())
                .as("only message 3 has a receipt")
                .isEqualTo(1);
        assertThat(store.state().revisionOffset).as("the applied messages").isEqualTo(3);
    }

    @Test
    void release09ReadsTheBusyTimeAsAVerdictAfterTheLastItem() {
        Delivery.Answer answer = new Delivery.Answer(
                new Receiver(0, 0, Ranges.EMPTY, 0), List.of(Verdict.WAIT, Verdict.refused("no")), 1, 2);
        Wire.Reader in = new Wire.Reader(answer.encode());
        in.unsignedByte();
        Receiver.read(in);
        in.number();
        List<Verdict> asIn09 = new ArrayList<>();
        while (in.hasMore()) {
            asIn09.add(in.flag() ? new Verdict(true, in.text()) : Verdict.WAIT);
        }

        assertThat(asIn09.subList(0, 2)).isEqualTo(answer.verdicts());
        assertThat(Delivery.Answer.decode(answer.encode()))
                .extracting(Delivery.Answer::verdicts, Delivery.Answer::busyMs)
                .containsExactly(answer.verdicts(), 2L);
    }

    private void deliverAndRelease(int from, int to) {
        assertThat(deliver(
                        fence(),
                        IntStream.range(from, to).mapToObj(FenceTest::message).toArray(Delivery.Item[]::new)))
                .containsOnly(Verdict.DONE);
        deliver(fence(), IntStream.range(from, to).mapToObj(FenceTest::release).toArray(Delivery.Item[]::new));
    }

    private List<Verdict> deliver(long fence, Delivery.Item... items) {
        return answer(new Delivery(GROUP, 0, fence, List.of(items))).verdicts();
    }

    private Delivery.Answer answer(Delivery attempt) {
        return Delivery.Answer.decode(apply(attempt.encode()));
    }

    private byte[] apply(byte[] command) {
        CommandList entry = new CommandList(++index, List.of(command));
        entry.next();
        return Objects.requireNonNull(
                Envelope.open(machine.update(entry.command(), store).data()));
    }

    private long fence() {
        return HiddenTotals.read(store).fence;
    }

    private int loggedRows() {
        return store.scan(HiddenKeys.releases(0), HiddenKeys.releases(Long.MAX_VALUE), Integer.MAX_VALUE)
                .size();
    }

    private static Delivery.Item message(int id) {
        byte[] script = new byte[2]; // an empty script
        return new Delivery.Item(Delivery.Kind.MESSAGE, idOf(id), bytes("from"), bytes("to"), 0, script);
    }

    private static Delivery.Item release(int id) {
        return new Delivery.Item(Delivery.Kind.RELEASE, idOf(id), new byte[0], bytes("to"), 0, new byte[0]);
    }

    private static Origin idOf(int id) {
        return new Origin(9, 1, 1, id, 1);
    }
}
