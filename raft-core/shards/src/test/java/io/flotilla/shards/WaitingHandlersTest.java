package io.flotilla.shards;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.config.EngineConfig;
import io.flotilla.entities.Command;
import io.flotilla.entities.Context;
import io.flotilla.entities.Entities;
import io.flotilla.entities.Entity;
import io.flotilla.entities.EntityClient;
import io.flotilla.entities.Kind;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Handlers that wait, on real servers. */
@Tag("slow")
class WaitingHandlersTest {
    @Kind("job")
    static final class Job extends Entity<Job.State> {
        record State(int value) {}

        record Run() implements Command<Integer> {}

        private final Callable<Integer> work;

        Job(Callable<Integer> work) {
            this.work = work;
        }

        int on(Run run, Context<State> job) throws Exception {
            return job.set(new State(work.call())).value;
        }
    }

    @Test
    void handlerMayWaitForAnotherService(@TempDir Path root) throws IOException {
        try (var prices = new EntityServer(root, "prices", Entities.of(new Job(() -> 7)));
                var shop = new EntityServer(root, "shop", Entities.of(new Job(() -> run(prices))))) {
            assertThat(run(prices)).isEqualTo(7);
            assertThat(run(shop)).isEqualTo(7);
        }
    }

    @Test
    void closeDoesNotWaitForAHandlerThatHasJustBegunToHang(@TempDir Path root) throws Exception {
        CountDownLatch entered = new CountDownLatch(1);
        CountDownLatch released = new CountDownLatch(1);
        Job hanging = new Job(() -> {
            entered.countDown();
            released.await();
            return 0;
        });
        try (var shop = new EntityServer(root, "shop", Entities.of(hanging))) {
            var unused = EntityClient.of(shop.shards, Job.class).call("a", new Job.Run());
            assertThat(entered.await(30, TimeUnit.SECONDS)).isTrue();
        }
        // A close that had waited in vain would have left the databases open and locked.
        try (var restarted = new EntityServer(root, "shop", Entities.of(new Job(() -> 7)))) {
            assertThat(run(restarted)).isEqualTo(7);
        } finally {
            released.countDown();
        }
    }

    @Test
    void threadOfADetachedHandlerIsUsedAgain(@TempDir Path root) throws IOException {
        Set<Thread> warm = ConcurrentHashMap.newKeySet();
        Job slowOnANewThread = new Job(() -> {
            var unused = warm.add(Thread.currentThread()) && new CountDownLatch(1).await(400, TimeUnit.MILLISECONDS);
            return 7;
        });
        try (var shop = new EntityServer(root, "shop", Entities.of(slowOnANewThread))) {
            int calls = 2 * EngineConfig.forThisMachine().applyWorkers() + 6;
            for (int i = 0; i < calls; i++) {
                assertThat(run(shop)).isEqualTo(7);
            }
            assertThat(warm).hasSizeLessThan(calls - 2);
        }
    }

    private static int run(EntityServer service) {
        return EntityClient.of(service.shards, Job.class)
                .call("a", new Job.Run())
                .join();
    }
}
