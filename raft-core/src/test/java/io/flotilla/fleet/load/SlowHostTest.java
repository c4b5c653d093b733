package io.flotilla.fleet.load;

import static io.flotilla.engine.runtime.InternalLimits.PRODUCTION;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static io.flotilla.fleet.Fleet.limits;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.NodeHost;
import io.flotilla.engine.runtime.InternalLimits;
import io.flotilla.fleet.Fleet;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** One slow host must not cause refusals for groups that do not depend on it. */
@Tag("slow")
class SlowHostTest {
    /** A 64th of the production value, so 300 groups and 100 reads a second stand for 19,200 and 6,400. */
    private static final int SLOTS = 16;

    private static final InternalLimits FEW_SLOTS = limits(PRODUCTION.pacedRounds(), SLOTS);

    private static long leaderFor(long group) {
        return 1 + group % 3;
    }

    /** Reads on h1 for the groups that h3 leads hold their admission slots for the whole round trip. */
    @Test
    void readsThatWaitForASlowLeaderDoNotBlockOtherGroups() {
        Fleet groups = Fleet.manyGroups(300, FEW_SLOTS);
        NodeHost host = groups.stage.host("h1");
        List<? extends CompletableFuture<?>> transfers = groups.ids()
                .mapToObj(group -> host.transferLeadership(group, leaderFor(group), TIMEOUT))
                .toList();
        groups.poll(() -> transfers.stream().allMatch(CompletableFuture::isDone), 11_000);
        groups.stage.runFor(1_000);
        for (int delayMs = 100; delayMs <= 900; delayMs += 100) {
            groups.stage.setDelay("h3", "h1", delayMs);
            groups.stage.setDelay("h3", "h2", delayMs);
            groups.stage.runFor(200);
        }

        List<CompletableFuture<?>> independent = new ArrayList<>();
        Random random = new Random(1);
        for (int i = 0; i < 2_000; i++) {
            long group = 1L + random.nextInt(groups.groupCount);
            CompletableFuture<?> read = host.read(group, "count", TIMEOUT);
            if (leaderFor(group) != 3) {
                independent.add(read);
            }
            groups.stage.runFor(10);
        }
        groups.poll(() -> independent.stream().allMatch(CompletableFuture::isDone), 11_000);

        assertThat(independent.stream()
                        .filter(CompletableFuture::isCompletedExceptionally)
                        .count())
                .as("failed reads among %d for groups that h1 or h2 leads", independent.size())
                .isZero();
    }
}
