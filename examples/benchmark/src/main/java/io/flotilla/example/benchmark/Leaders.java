package io.flotilla.example.benchmark;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Waits for leaders, and spreads them over the hosts. */
final class Leaders {
    private static final int POLL_MS = 2;
    /** Lengthens the polling pause by 1 ms per this many groups, so that polling leaves enough CPU for elections. */
    private static final int GROUPS_PER_POLL_MS = 200;

    private static final int MOVE_AGAIN_MS = 1000;

    private Leaders() {}

    /** Blocks until every group has a leader; false if that took longer than {@code timeoutMs}. */
    static boolean await(Target target, int groups, long timeoutMs) throws InterruptedException {
        long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMs);
        for (int g = 0; g < groups; g++) {
            while (target.leader(g) < 0) {
                if (System.nanoTime() > deadline) {
                    return false;
                }
                Thread.sleep(POLL_MS);
            }
        }
        return true;
    }

    /**
     * Moves the leader of group g to replica g mod 3. Blocks. Returns the number of leaders that are still misplaced
     * after {@code timeoutMs}.
     */
    static int spread(Target target, int groups, long timeoutMs) throws InterruptedException {
        long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMs);
        long[] askAgainNs = new long[groups];
        CompletableFuture<?>[] moves = new CompletableFuture<?>[groups];
        while (true) {
            int elsewhere = 0;
            long now = System.nanoTime();
            for (int g = 0; g < groups; g++) {
                int wanted = g % Target.REPLICAS;
                int leader = target.leader(g);
                if (leader == wanted) {
                    continue;
                }
                elsewhere++;
                if (leader >= 0 && (moves[g] == null || (moves[g].isDone() && now > askAgainNs[g]))) {
                    askAgainNs[g] = now + TimeUnit.MILLISECONDS.toNanos(MOVE_AGAIN_MS);
                    // A failed transfer is retried in a later pass.
                    moves[g] = target.moveLeader(g, wanted).exceptionally(refusal -> null);
                }
            }
            if (elsewhere == 0 || now > deadline) {
                return elsewhere;
            }
            Thread.sleep(POLL_MS + groups / GROUPS_PER_POLL_MS);
        }
    }
}
