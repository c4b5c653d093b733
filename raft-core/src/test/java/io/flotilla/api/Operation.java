package io.flotilla.api;

import java.util.function.Consumer;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.state.Action;
import net.jqwik.api.state.Transformer;

/**
 * One kind of step in a generated sequence.
 *
 * @param weight relative frequency
 */
record Operation(String name, int weight, Consumer<Step> body) {
    Action.Independent<ModelledCluster> action() {
        return () -> Arbitraries.randomValue(random -> random.nextLong())
                .map(seed -> Transformer.mutate(name, cluster -> cluster.traced(() -> run(cluster, seed))));
    }

    private void run(ModelledCluster cluster, long seed) {
        try {
            body.accept(new Step(cluster, seed));
        } catch (Step.NotApplicableException e) {
            return;
        }
        cluster.covered.add(name);
        ClusterChecks.settle(cluster);
    }
}
