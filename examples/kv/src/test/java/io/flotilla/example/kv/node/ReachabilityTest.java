package io.flotilla.example.kv.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** When a node counts as unreachable. */
class ReachabilityTest {
    private static final long SECOND_NS = 1_000_000_000L;

    private final AtomicLong nowNs = new AtomicLong();
    private final Queue<CompletableFuture<byte[]>> pings = new ArrayDeque<>();
    private final Reachability peers = new Reachability(
            node -> {
                CompletableFuture<byte[]> ping = new CompletableFuture<>();
                pings.add(ping);
                return ping;
            },
            nowNs::get);

    private void failPing(FlotillaException failure) {
        peers.poll(Set.of("n2"));
        nowNs.addAndGet(2 * SECOND_NS);
        pings.remove().completeExceptionally(failure);
    }

    @Test
    void nodeIsUnreachableFromItsSecondTimeoutUntilItAnswers() {
        FlotillaException timeout = new FlotillaException.Unavailable(Outcome.UNKNOWN, "no answer", null);
        failPing(timeout);
        assertThat(peers.isUnreachable("n2")).isFalse();
        failPing(timeout);
        assertThat(peers.isUnreachable("n2")).isTrue();

        peers.poll(Set.of("n2"));
        pings.remove().complete(new byte[0]);

        assertThat(peers.isUnreachable("n2")).isFalse();
    }

    @Test
    void nodeWhoseAnswersAreLateButSteadyIsReachable() {
        for (int second = 0; second < 30; second++) {
            peers.poll(Set.of("n2"));
            nowNs.addAndGet(SECOND_NS);
            assertThat(peers.isUnreachable("n2")).isFalse();
            if (second % 2 == 1 || pings.size() > 8) {
                pings.remove().complete(new byte[0]);
            }
        }

        assertThat(pings).as("one for each second of delay").hasSize(8);
    }

    @Test
    void nodeWhoseAnswersSlowDownAbruptlyIsReachable() {
        answerAfter(1);
        answerAfter(0);

        assertThat(answerAfter(7)).isTrue();
    }

    @Test
    void slowNodeIsUnreachableAfterFifteenSecondsOfSilence() {
        answerAfter(9);

        assertThat(answerAfter(14)).isTrue();
        assertThat(answerAfter(15)).isFalse();
    }

    @Test
    void slowAnswersAreForgottenOnceTheNodeAnswersPromptly() {
        answerAfter(3);
        nowNs.addAndGet(10 * SECOND_NS);
        answerAfter(0);

        assertThat(answerAfter(4)).isFalse();
    }

    /** Returns whether the node counted as reachable just before its answer. */
    private boolean answerAfter(int seconds) {
        peers.poll(Set.of("n2"));
        nowNs.addAndGet(seconds * SECOND_NS);
        boolean reachable = !peers.isUnreachable("n2");
        pings.remove().complete(new byte[0]);
        return reachable;
    }

    @Test
    void earlierReleaseWithoutThePingIsReachable() {
        failPing(new FlotillaException.Unsupported("no such service"));
        failPing(new FlotillaException.Unsupported("no such service"));

        assertThat(peers.isUnreachable("n2")).isFalse();
    }
}
