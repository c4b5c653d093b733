package io.flotilla.transport;

import static io.flotilla.transport.Unwatched.unwatched;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the queue of the TLS handshake thread and its order. The first step blocks until all others are queued. */
class HandshakeStepsTest {
    private static final int DEADLINE_SECONDS = 30;

    private final HandshakeSteps steps = new HandshakeSteps("b");
    private final CountDownLatch firstMayEnd = new CountDownLatch(1);
    private final BlockingQueue<String> done = new LinkedBlockingQueue<>();

    @BeforeEach
    void keepTheThreadBusy() {
        CountDownLatch begun = new CountDownLatch(1);
        steps.executorFor(new EmbeddedChannel(), null).execute(() -> {
            begun.countDown();
            await(firstMayEnd);
        });
        await(begun);
    }

    @AfterEach
    void endTheThread() {
        steps.close();
    }

    @Test
    void closedConnectionLeavesTheQueue() throws Exception {
        List<EmbeddedChannel> flood = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            EmbeddedChannel channel = new EmbeddedChannel();
            flood.add(channel);
            add(channel, i % 2 == 0 ? "10.0.0.1" : null, "flood");
        }
        assertThat(steps.queuedCount()).isEqualTo(100);
        flood.forEach(channel -> unwatched(channel.close()));
        assertThat(steps.queuedCount()).isZero();
        add(flood.get(0), "10.0.0.1", "flood");
        assertThat(steps.queuedCount()).isZero();
        add(new EmbeddedChannel(), "10.0.0.1", "open");
        assertThat(doneInTheEnd(1)).containsExactly("open");
    }

    @Test
    void outboundHandshakesRunFirstAndAddressesAlternate() throws Exception {
        for (String name : List.of("old", "middle", "new")) {
            add(new EmbeddedChannel(), "10.0.0.1", "flood, " + name);
        }
        add(new EmbeddedChannel(), "10.0.0.2", "other");
        add(new EmbeddedChannel(), null, "dialled");
        add(new EmbeddedChannel(), null, "dialled later");
        assertThat(doneInTheEnd(6))
                .containsExactly("dialled", "dialled later", "flood, new", "other", "flood, middle", "flood, old");
    }

    @Test
    void stepThatThrowsDoesNotAffectOthers() throws Exception {
        steps.executorFor(new EmbeddedChannel(), null).execute(() -> {
            done.add("thrown");
            throw new IllegalStateException("thrown by the test");
        });
        add(new EmbeddedChannel(), "10.0.0.1", "next");
        assertThat(doneInTheEnd(2)).containsExactly("thrown", "next");
    }

    private void add(EmbeddedChannel channel, @Nullable String remote, String name) throws UnknownHostException {
        Executor connection = steps.executorFor(channel, remote == null ? null : InetAddress.getByName(remote));
        connection.execute(() -> done.add(name));
    }

    /** The first so many; a null in the place of one that is not done for long. */
    private List<@Nullable String> doneInTheEnd(int count) throws InterruptedException {
        firstMayEnd.countDown();
        List<@Nullable String> first = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            first.add(done.poll(DEADLINE_SECONDS, TimeUnit.SECONDS));
        }
        return first;
    }

    private static void await(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
