package io.flotilla.statemachine.managed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.statemachine.ConcurrentStateMachine;
import io.flotilla.statemachine.OnDiskStateMachine;
import io.flotilla.statemachine.StateMachine;
import io.flotilla.statemachine.StateMachineKind;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** No lookup overlaps the close of its state machine, whatever the kind. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class CloseTest {
    private final List<String> events = new CopyOnWriteArrayList<>();

    @ParameterizedTest
    @EnumSource
    void closeWaitsForRunningLookupsAndRejectsNewOnesEvenIfInterrupted(StateMachineKind kind) throws Exception {
        ManagedStateMachine managed = managed(kind);
        FutureTask<Boolean> close = new FutureTask<>(() -> {
            Thread.currentThread().interrupt();
            managed.close();
            return Thread.interrupted();
        });
        Thread closer = new Thread(close);

        managed.lookup((Query) () -> {
            closer.start();
            while (closer.isAlive() && closer.getState() != Thread.State.WAITING) {
                Thread.onSpinWait();
            }
            assertThatThrownBy(() -> managed.lookup((Query) () -> {})).isInstanceOf(IllegalStateException.class);
        });

        assertThat(close.get()).as("interrupt status").isTrue();
        assertThat(events).containsExactly("lookup", "close");
    }

    @ParameterizedTest
    @EnumSource
    void closeFromWithinALookupRunsAfterTheOutermostLookup(StateMachineKind kind) throws Exception {
        ManagedStateMachine managed = managed(kind);

        managed.lookup((Query) () -> managed.lookup((Query) managed::close));

        assertThat(events).containsExactly("lookup", "lookup", "close");
    }

    @ParameterizedTest
    @EnumSource
    void failedLookupDoesNotBlockClose(StateMachineKind kind) throws Exception {
        ManagedStateMachine managed = managed(kind);
        assertThatThrownBy(() -> managed.lookup("not a query")).isInstanceOf(ClassCastException.class);

        managed.close();

        assertThat(events).containsExactly("close");
    }

    @Test
    void closedStateMachineIsNotAskedWhetherItMayBlock() throws Exception {
        ManagedStateMachine managed = managed(StateMachineKind.ON_DISK);
        assertThat(managed.lookupMayBlock("")).isTrue();
        managed.close();

        assertThat(managed.lookupMayBlock("")).isFalse();
        assertThat(managed.updateMayBlock()).isFalse();
        assertThat(events).containsExactly("lookupMayBlock", "close");
    }

    private ManagedStateMachine managed(StateMachineKind kind) {
        Object machine = Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {StateMachine.class, ConcurrentStateMachine.class, OnDiskStateMachine.class},
                (proxy, method, arguments) -> {
                    if (method.getName().equals("lookup")) {
                        ((Query) arguments[0]).run();
                    }
                    events.add(method.getName());
                    return true;
                });
        return switch (kind) {
            case IN_MEMORY -> new ManagedInMemory((StateMachine) machine);
            case CONCURRENT -> new ManagedConcurrent<>((ConcurrentStateMachine<?>) machine);
            case ON_DISK -> new ManagedOnDisk<>((OnDiskStateMachine<?>) machine);
        };
    }

    /** Code that the state machine runs inside its lookup. */
    private interface Query {
        void run() throws Exception;
    }
}
