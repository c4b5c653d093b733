package io.flotilla.example.benchmark;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicIntegerArray;

/**
 * The client of another library in {@link FailoverBench}. It tries the hosts in turn, until one has applied the write.
 * Unlike a real client it may apply a write twice, and is told which host is lost. Thread safe.
 */
final class PeerWriter {
    private final List<HostProcess> hosts;
    private final AtomicIntegerArray leaders;
    /** Grows with the groups, so that the attempts leave the hosts their CPU time. */
    private final long pauseMs;

    private volatile int lost = -1;

    PeerWriter(List<HostProcess> hosts, int groups) {
        this.hosts = hosts;
        this.leaders = new AtomicIntegerArray(groups + 1);
        this.pauseMs = Math.max(5, groups / 20);
    }

    void avoid(HostProcess host) {
        lost = hosts.indexOf(host);
    }

    CompletableFuture<?> write(int group) {
        CompletableFuture<Boolean> done = new CompletableFuture<>();
        attempt(group, leaders.get(group), done);
        return done;
    }

    private void attempt(int group, int wanted, CompletableFuture<Boolean> done) {
        int host = (wanted == lost ? wanted + 1 : wanted) % hosts.size();
        var unused = hosts.get(host).ask(group).thenAccept(applied -> {
            if (applied == 1) {
                leaders.set(group, host);
                done.complete(true);
            } else {
                CompletableFuture.delayedExecutor(pauseMs, MILLISECONDS, Runnable::run)
                        .execute(() -> attempt(group, (host + 1) % hosts.size(), done));
            }
        });
    }
}
