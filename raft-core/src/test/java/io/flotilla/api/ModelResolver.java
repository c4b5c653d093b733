package io.flotilla.api;

import io.flotilla.ReplicaResolver;
import io.flotilla.config.GroupConfig;
import io.flotilla.statemachine.StateMachineFactory;
import org.jspecify.annotations.Nullable;

/** The resolver of one host. Accepts only the groups that an operation is adding the host to. */
record ModelResolver(ModelledCluster cluster, String host) implements ReplicaResolver {
    @Override
    public @Nullable StateMachineFactory factory(long groupId) {
        GroupModel group = cluster.group(groupId);
        if (!group.accepting.contains(host)) {
            return null;
        }
        cluster.covered.add("join through the resolver");
        return cluster.machines(group, host).factory();
    }

    @Override
    public GroupConfig settings(GroupConfig defaults) {
        return cluster.setup.configure(defaults);
    }

    @Override
    public void deleteState(long groupId, long replicaId) {
        cluster.machines(cluster.group(groupId), host).deleteState(replicaId);
    }
}
