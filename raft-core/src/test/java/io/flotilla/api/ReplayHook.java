package io.flotilla.api;

import io.flotilla.sim.Quiet;
import io.flotilla.sim.run.Replay;
import net.jqwik.api.lifecycle.AroundPropertyHook;
import net.jqwik.api.lifecycle.PropertyAttributes;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.lifecycle.PropertyExecutor;
import net.jqwik.api.lifecycle.PropertyLifecycleContext;

/** Applies {@code -Dapi.seed} and {@code -Dapi.tries}, prints the replay command, and silences the engine's log. */
final class ReplayHook implements AroundPropertyHook {
    @Override
    public PropertyExecutionResult aroundProperty(PropertyLifecycleContext context, PropertyExecutor property) {
        PropertyAttributes attributes = context.attributes();
        String seed = System.getProperty("api.seed", attributes.seed().orElseThrow());
        int tries = Integer.getInteger("api.tries", attributes.tries().orElseThrow());
        attributes.setSeed(seed);
        attributes.setTries(tries);
        String command = Replay.command("raft-core", context.containerClass().getSimpleName()) + " -Dapi.seed=" + seed
                + " -Dapi.tries=" + tries;
        context.reporter().publishValue("replay", command);
        try (Quiet quiet = new Quiet()) {
            PropertyExecutionResult result = property.execute();
            return result.throwable()
                    .map(cause -> result.mapToFailed(
                            new AssertionError("Failed in try " + result.countTries() + ". Replay: " + command, cause)))
                    .orElse(result);
        }
    }
}
