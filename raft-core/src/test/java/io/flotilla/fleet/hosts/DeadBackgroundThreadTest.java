package io.flotilla.fleet.hosts;

import static io.flotilla.statemachine.StateMachineKind.IN_MEMORY;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.LogPosition;
import io.flotilla.ProblemKind;
import io.flotilla.fleet.Fleet;
import io.flotilla.fleet.RecordingSubscriber;
import io.flotilla.spi.LogDb;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

class DeadBackgroundThreadTest {
    @Test
    void healthNamesTheThreadAndReplicasContinue() {
        Fleet fleet = new Fleet(IN_MEMORY);
        AtomicBoolean failNextRead = new AtomicBoolean();
        fleet.stage.wrapStores((host, factory) -> directory -> {
            LogDb store = factory.open(directory);
            InvocationHandler handler = (proxy, method, arguments) -> {
                if (method.getName().equals("read") && failNextRead.getAndSet(false)) {
                    throw new LinkageError("expected by the test");
                }
                return method.invoke(store, arguments);
            };
            return (LogDb) Proxy.newProxyInstance(LogDb.class.getClassLoader(), new Class<?>[] {LogDb.class}, handler);
        });
        fleet.restart(1);
        fleet.create(1, 3).write(1);
        assertThat(fleet.host(1).health().problemsOf(ProblemKind.THREAD_DIED)).isEmpty();

        failNextRead.set(true);
        var unused = new RecordingSubscriber<>(fleet.host(1).reads().subscribe(1, LogPosition.START), 1);
        fleet.stage.runFor(1_000);

        assertThat(fleet.host(1).health().problemsOf(ProblemKind.THREAD_DIED))
                .singleElement()
                .asString()
                .contains("subscriptions", "java.lang.LinkageError: expected by the test");
        assertThat(fleet.write(1).value()).isEqualTo(2);
    }
}
