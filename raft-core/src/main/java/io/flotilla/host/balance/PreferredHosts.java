package io.flotilla.host.balance;

import io.flotilla.config.LeaderBalancing;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Wraps the application's {@code preferredHosts}, so that an exception from it stops neither the balancer nor
 * placement.
 */
public final class PreferredHosts implements LongFunction<Set<String>> {
    private static final Logger LOG = LoggerFactory.getLogger(PreferredHosts.class);

    private final LongFunction<Set<String>> function;
    private boolean logged;

    private PreferredHosts(LongFunction<Set<String>> function) {
        this.function = function;
    }

    /**
     * Returns settings that treat an exception from {@code preferredHosts} as no preference. The result is not thread
     * safe.
     */
    public static LeaderBalancing guard(LeaderBalancing settings) {
        return settings.withPreferredHosts(new PreferredHosts(settings.preferredHosts()));
    }

    @Override
    @SuppressWarnings("MixedMutabilityReturnType") // callers only read it
    public Set<String> apply(long groupId) {
        try {
            return new TreeSet<>(function.apply(groupId));
        } catch (Throwable e) { // user code may throw anything
            if (!logged) {
                LOG.warn(
                        "preferredHosts failed for group {}, so any host may lead it; this is logged once", groupId, e);
            }
            logged = true;
            return Set.of();
        }
    }
}
