package io.flotilla.fleet.hosts;

import static io.flotilla.fleet.SoloHost.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.Routing;
import io.flotilla.config.EngineConfig;
import io.flotilla.fleet.HostCounter;
import io.flotilla.fleet.SoloHost;
import io.flotilla.spi.LogDb;
import io.flotilla.statemachine.StateMachineKind;
import io.flotilla.testkit.InMemoryDisk;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** {@code close} with real threads that call the host at the same time. */
@Timeout(120)
@Tag("slow")
class ConcurrentCloseTest {
    private final AtomicInteger locks = new AtomicInteger();
    private final HostCounter counter = new HostCounter(StateMachineKind.IN_MEMORY, 0);

    @RepeatedTest(10)
    void callsThatRaceWithCloseAreAllAnswered() throws Exception {
        NodeHost host = open();
        AtomicInteger rounds = new AtomicInteger();
        FutureTask<List<CompletableFuture<?>>> caller = new FutureTask<>(() -> {
            List<CompletableFuture<?>> results = new ArrayList<>();
            for (boolean last = false; !last; rounds.incrementAndGet()) {
                last = locks.get() == 0;
                results.add(call(() -> host.drain(TIMEOUT)));
                results.add(call(() -> host.groups().resume(1)));
                results.add(call(() -> host.propose(1, new byte[1], TIMEOUT, Routing.FORWARD)));
                results.add(call(() -> host.groups().checkConsistency(1, TIMEOUT)));
                call(() -> host.read(1, "count", TIMEOUT))
                        .handle((value, failure) -> value)
                        .join();
            }
            return results;
        });
        new Thread(caller).start();
        await().atMost(TIMEOUT).until(() -> rounds.get() > 3);

        host.close();

        assertThat(locks).hasValue(0);
        assertThat(caller.get()).allMatch(CompletableFuture::isDone);
    }

    @Test
    void secondCloseWaitsUntilTheDirectoryIsUnlocked() throws Exception {
        NodeHost host = open();
        FutureTask<Integer> second = new FutureTask<>(() -> {
            host.close();
            return locks.get();
        });
        Thread thread = new Thread(second);
        counter.onClose(() -> {
            thread.start();
            await().atMost(TIMEOUT).until(() -> second.isDone() || thread.getState() == Thread.State.TIMED_WAITING);
        });

        host.close();

        assertThat(second.get()).isZero();
    }

    @Test
    void directoryIsUnlockedIfTheLogStoreThrowsWhileClosing() {
        SoloHost solo = new SoloHost(
                EngineConfig.DEFAULT,
                null,
                directory -> failingOnClose(new InMemoryDisk().factory().open(directory)),
                locks);

        solo.close();

        assertThat(locks).hasValue(0);
    }

    private NodeHost open() {
        return new SoloHost(EngineConfig.forProcessors(16), null, new InMemoryDisk().factory(), locks)
                .start(1, counter.factory())
                .host;
    }

    private static LogDb failingOnClose(LogDb store) {
        return (LogDb) Proxy.newProxyInstance(
                LogDb.class.getClassLoader(), new Class<?>[] {LogDb.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("close")) {
                        throw new IllegalStateException("cannot close");
                    }
                    return method.invoke(store, arguments);
                });
    }

    private static CompletableFuture<?> call(Supplier<CompletableFuture<?>> request) {
        try {
            return request.get();
        } catch (FlotillaException e) {
            return CompletableFuture.failedFuture(e);
        }
    }
}
