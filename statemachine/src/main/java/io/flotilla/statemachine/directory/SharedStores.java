package io.flotilla.statemachine.directory;

import io.flotilla.statemachine.OnDiskStateMachine;
import io.flotilla.statemachine.StateMachineFactory;
import java.util.Collections;
import java.util.Map;
import java.util.WeakHashMap;
import org.jspecify.annotations.Nullable;

/** Links factories to their {@link SharedStore}s, which the public API does not expose. Thread safe. */
public final class SharedStores {
    private static final Map<StateMachineFactory, SharedStore> BY_FACTORY =
            Collections.synchronizedMap(new WeakHashMap<>());

    private SharedStores() {}

    /** @param maker makes state machines that also implement {@code ManagedStorage} */
    public static StateMachineFactory newFactory(
            SharedStore store, StateMachineFactory.Maker<? extends OnDiskStateMachine<?>> maker) {
        StateMachineFactory factory = StateMachineFactory.onDisk(maker);
        BY_FACTORY.put(factory, store);
        return factory;
    }

    /** Null unless the factory is from {@link #newFactory}. */
    public static @Nullable SharedStore of(StateMachineFactory factory) {
        return BY_FACTORY.get(factory);
    }
}
