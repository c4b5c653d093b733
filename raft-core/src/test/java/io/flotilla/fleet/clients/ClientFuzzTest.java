package io.flotilla.fleet.clients;

import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.api.FuzzedDataProvider;
import com.code_intelligence.jazzer.junit.FuzzTest;
import io.flotilla.ProblemKind;
import io.flotilla.codec.FrameType;
import io.flotilla.codec.HostRequest;
import io.flotilla.codec.HostRequest.RequestPiece;
import io.flotilla.codec.Piece;
import io.flotilla.codec.RunCodec;
import io.flotilla.model.Runs;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.model.internal.RunCommands;
import io.flotilla.sim.Quiet;
import io.flotilla.testkit.TestFrames;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Whatever a client sends, its server answers or closes the connection, and keeps serving. */
@Tag("long")
class ClientFuzzTest {
    private static final List<String> SERVICES = List.of("cluster", "leader", "end", "follow");
    private static final int MAX_FRAMES = 16;
    private static final int MAX_BYTES = 64;

    /** The choices of a run. */
    private interface Choices {
        int below(int bound);

        byte[] bytes(int length);
    }

    @FuzzTest
    void frames(FuzzedDataProvider data) {
        run(MAX_FRAMES, new Choices() {
            @Override
            public int below(int bound) {
                return data.consumeInt(0, bound - 1);
            }

            @Override
            public byte[] bytes(int length) {
                return data.consumeBytes(length);
            }
        });
    }

    @Test
    void randomFrames() {
        Random random = new Random(Long.getLong("property.seed", 1));
        run(3_000, new Choices() {
            @Override
            public int below(int bound) {
                return random.nextInt(bound);
            }

            @Override
            public byte[] bytes(int length) {
                byte[] bytes = new byte[length];
                for (int i = 0; i < length; i++) {
                    bytes[i] = (byte) (random.nextBoolean() ? random.nextInt(4) : random.nextInt());
                }
                return bytes;
            }
        });
    }

    private static void run(int frames, Choices choices) {
        try (Quiet quiet = new Quiet()) {
            sendAndCheck(frames, choices);
        }
    }

    private static void sendAndCheck(int frames, Choices choices) {
        Service service = new Service();
        service.write(service.named("first")); // so that session entries reach the session table
        RawClient raw = new RawClient(service);
        for (int id = 1; id <= frames; id++) {
            raw = raw.closed ? new RawClient(service) : raw;
            send(raw, id, choices);
            service.stage.runFor(5);
        }
        raw.channel.close();
        service.stage.runFor(62_000);
        assertThat(service.write(service.named("last"))).isPositive();
        assertThat(service.fleet.host(1).health().problemsOf(ProblemKind.QUARANTINED))
                .isEmpty();
        assertThat(service.fleet.host(1).health().problemsOf(ProblemKind.THREAD_DIED))
                .isEmpty();
        assertThat(service.fleet.host(1).health().problemsOf(ProblemKind.HOST_FAILED))
                .isEmpty();
        service.fleet.until(() -> service.gauge(1, "client_bytes") == 0);
    }

    private static void send(RawClient raw, long id, Choices choices) {
        byte[] bytes = choices.bytes(choices.below(2) == 0 ? 8 * choices.below(5) : choices.below(MAX_BYTES));
        long group = choices.below(4) == 0 ? choices.below(3) - 1 : 1;
        long routing = choices.below(3);
        int timeoutMs = choices.below(2_000);
        switch (choices.below(6)) {
            case 0 -> raw.send(TestFrames.frame(1 + choices.below(FrameType.values().length + 1), bytes));
            case 1 -> raw.send(TestFrames.frame(FrameType.REQUEST, bytes));
            case 2 -> raw.send(new HostRequest.Propose(id, group, routing, timeoutMs, bytes, EntryKind.SESSION));
            case 3 -> {
                String service = "flotilla.client." + SERVICES.get(choices.below(SERVICES.size()));
                raw.send(new HostRequest.CallHost(id, timeoutMs, service, bytes));
            }
            case 4 -> {
                byte[] command = Arrays.copyOf(bytes, Math.min(bytes.length, RunCommands.MAX_COMMAND_BYTES + 1));
                RunCommands run = Runs.of(command, new byte[choices.below(3)][choices.below(9)]);
                raw.send(new HostRequest.ProposeRun(id * RunCodec.ID_STEP, group, routing, timeoutMs, run, true));
            }
            default -> {
                Piece piece = new Piece(Math.max(1, bytes.length + choices.below(2)), choices.below(2), bytes);
                var content =
                        choices.below(2) == 0 ? RequestPiece.Content.SESSION_COMMAND : RequestPiece.Content.COMMAND;
                raw.send(new RequestPiece(id, group, routing, timeoutMs, content, piece));
            }
        }
    }
}
