package io.flotilla.example.kv.node;

import io.flotilla.ReplicaResolver;
import io.flotilla.config.GroupConfig;
import io.flotilla.example.kv.config.KvConfig;
import io.flotilla.example.kv.store.KvStateMachine;
import io.flotilla.example.kv.store.KvStore;
import io.flotilla.example.kv.store.KvStoreException;
import io.flotilla.statemachine.StateMachineFactory;
import org.jspecify.annotations.Nullable;

/**
 * Creates and deletes the state machines of this node's replicas. The store is opened at first use, which is after the
 * host has locked the data directory. Thread safe.
 */
public final class GroupMachines implements ReplicaResolver, AutoCloseable {
    private final KvConfig config;
    private @Nullable KvStore store;

    public GroupMachines(KvConfig config) {
        this.config = config;
    }

    public synchronized KvStore store() throws KvStoreException {
        if (store == null) {
            store = KvStore.open(config.stateDir(), config.identity());
            if (config.clients().historyBytes() != 0) {
                store.history()
                        .setMaxBytes(Math.min(
                                config.clients().historyBytes(),
                                Runtime.getRuntime().maxMemory() / 4));
            }
        }
        return store;
    }

    static StateMachineFactory factory(KvStore store) {
        return StateMachineFactory.onDisk((groupId, replicaId) -> new KvStateMachine(store, groupId));
    }

    /** A new replica starts empty, even if the deletion of its predecessor has failed. */
    @Override
    public @Nullable StateMachineFactory factory(long groupId) {
        if (groupId < 0 || groupId >= config.groups()) {
            return null;
        }
        try {
            store().deleteGroup(groupId);
            return factory(store());
        } catch (KvStoreException e) {
            throw new IllegalStateException(e.getMessage(), e);
        }
    }

    @Override
    public GroupConfig settings(GroupConfig defaults) {
        return defaults.withElectionTimeoutMs(config.cluster().electionTimeoutMs());
    }

    @Override
    public int placementElectionTimeoutMs() {
        return config.cluster().electionTimeoutMs();
    }

    @Override
    public void deleteState(long groupId, long replicaId) throws KvStoreException {
        store().deleteGroup(groupId);
    }

    @Override
    public synchronized void close() throws KvStoreException {
        if (store != null) {
            store.close();
        }
    }
}
