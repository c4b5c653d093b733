package io.flotilla.shards;

import static io.flotilla.shards.Lists.bytes;
import static io.flotilla.shards.ShardStage.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.shards.Scripts.Script;
import io.flotilla.statemachine.CommandFailedException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The rules of messages and of events' positions, in one group. */
class MessagesTest {
    private InMemoryShards memory = InMemoryShards.of(new Scripts());

    @Test
    void messagesApplyOnceAndInOrderWithTheirSender() {
        run("a", "send b put_1;send b sender;send a put_own;send b put_2");
        assertThat(read("b")).isEqualTo("b=");

        assertThat(memory.deliverMessages()).isEqualTo(4);
        assertThat(memory.deliverMessages()).isZero();
        assertThat(run("b", "sender")).isEqualTo("1a2null");
        assertThat(read("a")).isEqualTo("a=own");
    }

    @Test
    void timerCanSendAMessageButAnUndoneCommandSendsNone() {
        memory = InMemoryShards.of(new Scripts.Forgiving());
        run("a", "send b put_lost;throw");
        run("a", "timer send_b_sender 5");
        memory.advance(Duration.ofMillis(5));
        memory.deliverMessages();

        assertThat(read("b")).isEqualTo("b=a");
    }

    @Test
    void messageThatThrowsIsHandledLikeAFailedCommand() {
        run("a", "send b throw");
        assertThatThrownBy(memory::deliverMessages).isInstanceOf(CommandFailedException.class);

        memory = InMemoryShards.of(new Scripts.Forgiving());
        run("a", "send b put_1,throw;send b put_2");
        memory.deliverMessages();
        assertThat(read("b")).isEqualTo("b=2");
    }

    @Test
    void rejectedMessageReturnsOnceAndHoldsUpNoLaterMessage() {
        memory = InMemoryShards.of(new Scripts.Rejecting());
        run("a", "send b put_1,throw;send b put_2");
        memory.deliverMessages();

        assertThat(read("a")).isEqualTo("a=the receiver has rejected it, because of java.lang.ArithmeticException;");
        assertThat(read("b")).isEqualTo("b=2");
    }

    @ParameterizedTest
    @ValueSource(strings = {"put x", "emit x", "send c put_x", "timer x 5", "index x"})
    void messageDoesNotReturnIfItsRejectionChangesOrSendsSomething(String reaction) {
        memory = InMemoryShards.of(new Scripts() {
            @Override
            protected String rejectAndCompensate(Script command, Exception failure, Partition partition) {
                return apply(new Script(reaction), partition);
            }

            @Override
            public boolean onUndeliverable(ReturnedMessage message, Partition partition) {
                apply(new Script("put returned"), partition);
                return true;
            }
        });
        run("a", "send b throw");
        memory.deliverMessages();

        assertThat(read("a")).isEqualTo("a=");
    }

    @Test
    void messageThatBreaksALimitReturnsOnce() {
        memory = InMemoryShards.of(new Scripts() {
            @Override
            public boolean onUndeliverable(ReturnedMessage message, Partition partition) {
                apply(new Script("put " + message.toText()), partition);
                return true;
            }
        });
        run("a", "send b put_1,timer_t_-1;send b put_2");
        memory.deliverMessages();

        assertThat(List.of(read("a"), read("b"))).containsExactly("a=b", "b=2");
    }

    @Test
    void messageThatIsTooLargeOrUndecodableRefusesItsCommand() {
        memory = InMemoryShards.of(new Scripts() {
            @Override
            protected String apply(Script script, Partition partition) {
                super.apply(new Script("put a"), partition);
                partition.send(bytes("b"), new byte[Integer.parseInt(script.text())]);
                return "";
            }
        });
        for (int size : List.of(1, Partition.MAX_MESSAGE_BYTES + 1)) {
            assertThatThrownBy(() -> run("a", "" + size)).hasCauseInstanceOf(FlotillaException.InvalidRequest.class);
        }
        assertThat(read("a")).isEqualTo("a=");
        assertThat(memory.deliverMessages()).isZero();
    }

    @Test
    void positionsOfAKeyRiseThroughCommandsTimersAndMessages() {
        run("a", "emit 1;emit 2;timer emit_3 1;timer emit_4 1;send a emit_5;send a emit_6");
        memory.advance(Duration.ofMillis(1));
        memory.deliverMessages();
        List<EventPosition> positions =
                memory.takeEvents().stream().map(Event::position).toList();

        assertThat(positions)
                .hasSize(6)
                .allMatch(each -> EventPosition.parse(each.toString()).equals(each));
        for (int i = 0; i < positions.size(); i++) {
            for (int j = 0; j < positions.size(); j++) {
                assertThat(positions.get(i).isCoveredBy(positions.get(j))).isEqualTo(i <= j);
            }
        }
        assertThat(EventPosition.UNKNOWN.isCoveredBy(EventPosition.UNKNOWN)).isFalse();
        assertThat(new EventPosition(1, 1, 0).isCoveredBy(new EventPosition(2, 9, 0)))
                .isFalse();
        assertThatThrownBy(() -> EventPosition.parse("1-2")).isInstanceOf(FlotillaException.InvalidRequest.class);
    }

    private String run(String key, String script) {
        return TypedShards.of(memory.shards(), Scripts.CODEC)
                .propose(key, new Script(script), TIMEOUT)
                .join();
    }

    private String read(String key) {
        return Objects.requireNonNull(TypedShards.of(memory.shards(), Scripts.CODEC)
                .read(key, "?", TIMEOUT)
                .join());
    }
}
