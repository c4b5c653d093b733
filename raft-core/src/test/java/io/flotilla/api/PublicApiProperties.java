package io.flotilla.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import net.jqwik.api.AfterFailureMode;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.Tag;
import net.jqwik.api.lifecycle.AddLifecycleHook;
import net.jqwik.api.lifecycle.PerProperty;
import net.jqwik.api.state.ActionChain;
import net.jqwik.api.state.ActionChainArbitrary;
import org.jspecify.annotations.Nullable;

/** Random sequences of {@code NodeHost} calls and faults must agree with a model of data and membership. */
@Tag("long")
@Tag("release")
class PublicApiProperties {
    private static final int STEPS = 71;

    static final List<Operation> OPERATIONS = Stream.of(
                    DataOperations.ALL,
                    MembershipOperations.ALL,
                    SnapshotOperations.ALL,
                    ReplicaOperations.ALL,
                    HostOperations.ALL,
                    SessionOperations.ALL,
                    ReadOperations.ALL,
                    GroupOperations.ALL,
                    LeaderOperations.ALL,
                    ObserverOperations.ALL,
                    TypedOperations.ALL,
                    InvalidOperations.ALL)
            .flatMap(List::stream)
            .toList();

    private final Set<String> covered = new TreeSet<>();

    /** Passed to the chain through a field, because jqwik does not shrink a chain that comes from {@code flatMap}. */
    private @Nullable ClusterSetup currentSetup;

    @Property(tries = 200, seed = "1", edgeCases = EdgeCasesMode.NONE, afterFailure = AfterFailureMode.RANDOM_SEED)
    @PerProperty(CoverageCheck.class)
    @AddLifecycleHook(ReplayHook.class)
    void everySequenceAgreesWithTheModel(
            @ForAll("sequences") ActionChain<ModelledCluster> sequence, @ForAll("setups") ClusterSetup setup) {
        currentSetup = setup;
        ModelledCluster cluster = sequence.run();
        cluster.traced(() -> ClusterChecks.finish(cluster));
        covered.addAll(cluster.covered);
    }

    /** Fails if no sequence exercised some operation or kind of caller, as also happens with very few tries. */
    final class CoverageCheck implements PerProperty.Lifecycle {
        @Override
        public void onSuccess() {
            assertThat(covered)
                    .containsAll(OPERATIONS.stream().map(Operation::name).toList())
                    .contains(
                            "on leader",
                            "on follower",
                            "on lagging",
                            "on learner",
                            "on witness",
                            "on non-member",
                            "join through the resolver",
                            "repeat after a restart",
                            "session write during a fault",
                            "compacted log");
        }
    }

    @Provide
    Arbitrary<ClusterSetup> setups() {
        return ClusterSetup.arbitrary();
    }

    @Provide
    Arbitrary<ActionChain<ModelledCluster>> sequences() {
        ActionChainArbitrary<ModelledCluster> chains = ActionChain.startWith(this::startCluster);
        for (Operation operation : OPERATIONS) {
            chains = chains.withAction(operation.weight(), operation.action());
        }
        return chains.withMaxTransformations(STEPS);
    }

    private ModelledCluster startCluster() {
        ModelledCluster cluster = new ModelledCluster(Objects.requireNonNull(currentSetup));
        cluster.traced(() -> ClusterChecks.settle(cluster));
        return cluster;
    }
}
