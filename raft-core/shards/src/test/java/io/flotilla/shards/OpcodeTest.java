package io.flotilla.shards;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.shards.format.Delivery;
import io.flotilla.shards.format.Envelope;
import io.flotilla.shards.format.Opcode;
import io.flotilla.shards.format.Settlement;
import io.flotilla.shards.machine.ShardMachine;
import io.flotilla.statemachine.ReserveUse;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class OpcodeTest {
    @Test
    void eachOpcodeHasItsOwnByte() {
        assertThat(Opcode.values()).allSatisfy(opcode -> {
            assertThat(Opcode.of(opcode.toBytes()[0])).isSameAs(opcode);
            assertThat(opcode.code()).isBetween(1, 127);
        });
    }

    @Test
    void commandThatRunsTheApplicationGetsAtMostHalfOfTheReserve() {
        ShardMachine machine = new ShardMachine(new Scripts(), ShardMachine.Context.alone(8));

        assertThat(Stream.of(
                                Envelope.user(new byte[1], new byte[0]),
                                Envelope.extended(new byte[1], 0, new byte[0], 0, new byte[0]),
                                Opcode.FIRE.writer().number(1).toBytes(),
                                new Delivery(8, 0, 0, List.of()).encode(),
                                Settlement.encode(List.of()),
                                Opcode.DELIVERED.toBytes())
                        .map(command -> machine.reserveUse(ByteBuffer.wrap(command))))
                .containsExactly(
                        ReserveUse.NONE,
                        ReserveUse.NONE,
                        ReserveUse.HALF,
                        ReserveUse.HALF,
                        ReserveUse.HALF,
                        ReserveUse.MOST);
    }

    @Test
    void clientsCanSendNoOtherCommandsThanTheirOwnAndThoseOfTheTool() {
        assertThat(Stream.of(Opcode.values())
                        .filter(opcode -> opcode.isFor(true, true) || opcode.isFor(false, true))
                        .filter(opcode -> opcode.access().clients() != Opcode.Clients.NO_CLIENT)
                        .map(opcode -> opcode + " " + opcode.access().service()))
                .containsExactlyInAnyOrder(
                        "USER ",
                        "EXTENDED ",
                        "ACKNOWLEDGE flotilla.shards.acknowledge-repair",
                        "SKIP flotilla.shards.skip",
                        "RESIZE flotilla.shards.resize",
                        "ACCEPT_LOSS flotilla.shards.accept-loss",
                        "RECONCILE flotilla.shards.reconcile",
                        "SURVIVORS flotilla.shards.survivors");
    }
}
