package io.flotilla.sim.fleet;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.model.Membership;
import io.flotilla.model.MembershipEntry;
import io.flotilla.model.ReplicaKey;
import io.flotilla.sim.Violation;
import io.flotilla.spi.LogDbException;
import io.flotilla.statemachine.StateMachineKind;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Tests the deletion check itself. Replica 1 is the only voter, and replica 2 is a former member. */
class ObservedStoreTest {
    private final Cluster cluster = new Cluster(1);
    private final GroupModel group =
            GroupModel.add(cluster, 1, cluster.hosts, StateMachineKind.IN_MEMORY, ChainState.EMPTY);
    private final Copies.Copy voter = new Copies.Copy("h1", 1, false);

    ObservedStoreTest() {
        voter.lastIndex = 5;
        group.copies.add(voter);
        group.copies.add(new Copies.Copy("h2", 2, false));
        group.copies.onMemberships(
                voter, List.of(new MembershipEntry(5, 1, Membership.ofVoters(new TreeMap<>(Map.of(1L, "h1"))))));
    }

    @Test
    void formerMemberMayBeDeletedAfterAForcedDestruction() throws LogDbException {
        requestForcedDestruction();
        delete(1);
        delete(2);
        assertThat(group.destroyed).isTrue();
    }

    @Test
    void formerMemberIsNeededWhileTheVoterRestoresEvenIfDestructionWasRequested() {
        requestForcedDestruction();
        voter.restoring = true;
        assertThatThrownBy(() -> delete(2))
                .isInstanceOf(Violation.class)
                .hasMessageContaining("before any voter has restored");
    }

    @Test
    void memberOfALiveGroupMustNotBeDeleted() {
        assertThatThrownBy(() -> delete(1)).isInstanceOf(Violation.class).hasMessageContaining("which is a member");
    }

    private void requestForcedDestruction() {
        group.destroyRequested = true;
        group.destroyForced = true;
    }

    private void delete(long replicaId) throws LogDbException {
        FleetHost host = cluster.host("h" + replicaId);
        try (ObservedStore store = new ObservedStore(
                cluster, host, cluster.stage.disk(host.id).factory().open(Path.of(host.id)))) {
            store.onDeleted(new ReplicaKey(group.id, replicaId));
        }
    }
}
