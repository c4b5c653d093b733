package io.flotilla.shards;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.flotilla.NodeHost;
import java.util.concurrent.CompletableFuture;

/**
 * When a service turns on timers, events, index terms and request ids.
 *
 * <p><b>Safety.</b> Release 0.7 ignores {@link Step.Enable}, and would then diverge silently. So that step holds only
 * under an application version that no build on 0.7 has: such a build stops applying before it. A new service has no
 * such build, and an older one must name the version. The first group is enabled before it gets keys, and a move
 * enables its target, so hidden rows reach only groups that know them.
 *
 * @param version the application version that an enabled group requires; 0 if the service enables none by itself
 * @param adopted whether the application has named it, so that groups which already have keys may be enabled
 */
record Features(int version, boolean adopted) {
    static final Features OFF = new Features(0, false);
    static final Features NEW_SERVICE = new Features(1, false);

    /** Whether a group that requires this application version will enable itself. */
    boolean isDueAt(int requiredVersion) {
        return adopted && requiredVersion >= version;
    }

    /** Makes a group require {@code version}, and enables it. */
    static CompletableFuture<ShardState> enable(NodeHost host, ShardCalls calls, long group, int version) {
        return host.groups()
                .requireVersion(group, version, calls.timeout())
                .thenCompose(any -> calls.step(group, new Step.Enable(version).encode()))
                .thenCompose(state -> {
                    if (!state.hasFeatures()) {
                        throw ShardCalls.waiting("group " + group + " does not require version " + version + " yet");
                    }
                    return completedFuture(state);
                });
    }
}
