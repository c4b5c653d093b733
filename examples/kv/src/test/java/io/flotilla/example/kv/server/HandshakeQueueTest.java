package io.flotilla.example.kv.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.Test;

class HandshakeQueueTest {
    private final Queue<Runnable> thread = new ArrayDeque<>();
    private final HandshakeQueue queue = new HandshakeQueue(thread::add);
    private final List<String> steps = new ArrayList<>();

    @Test
    void handshakeThatHasBegunGoesBeforeNewOnes() throws UnknownHostException {
        Executor begun = connect("hello 1", 1, new EmbeddedChannel());
        runAll();
        connect("hello 2", 1, new EmbeddedChannel());
        begun.execute(() -> steps.add("finished 1"));
        connect("hello 3", 1, new EmbeddedChannel());

        runAll();

        assertThat(steps).containsExactly("hello 1", "finished 1", "hello 3", "hello 2");
    }

    @Test
    void probeFromAnotherAddressWaitsForOneStepOnly() throws UnknownHostException {
        for (int i = 0; i < 1000; i++) {
            connect(i == 500 ? "probe" : "client", i == 500 ? 2 : 1, new EmbeddedChannel());
        }

        runAll();

        assertThat(steps).hasSize(1000).startsWith("client", "probe");
    }

    @Test
    void stepOfAClosedConnectionIsNotRun() throws UnknownHostException {
        EmbeddedChannel timedOut = new EmbeddedChannel();
        connect("timed out", 1, timedOut);
        timedOut.close().syncUninterruptibly();
        runAll();
        connect("later", 1, new EmbeddedChannel());

        runAll();

        assertThat(steps).containsExactly("later");
    }

    private Executor connect(String firstStep, int address, EmbeddedChannel channel) throws UnknownHostException {
        Executor executor =
                queue.executorFor(channel, InetAddress.getByAddress(new byte[] {127, 0, 0, (byte) address}));
        executor.execute(() -> steps.add(firstStep));
        return executor;
    }

    private void runAll() {
        while (!thread.isEmpty()) {
            thread.remove().run();
        }
    }
}
