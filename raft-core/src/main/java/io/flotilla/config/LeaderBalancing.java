package io.flotilla.config;

import io.flotilla.FlotillaException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.LongFunction;
import java.util.function.Predicate;

/**
 * Settings of the leader balancer. Use the same ones on every host: a host without a balancer is given no leaderships.
 * Once placement has a configuration, it replaces this balancer, balances only the groups that it manages, and uses
 * only {@code preferredHosts}. Placement skips groups with witnesses or permanent learners.
 *
 * @param interval the time between rounds; 1 second to 1 day
 * @param maxTransfers the most leaderships that a host gives away in one round, unless it is slow or has a bad link; at
 *     least 1
 * @param preferredHosts returns the hosts that should lead a group while one of them can; empty for any. It is called
 *     in every round, on the thread of the balancer or of placement, and must return the same on every host
 */
public record LeaderBalancing(Duration interval, int maxTransfers, LongFunction<Set<String>> preferredHosts) {
    /** Up to 16 transfers every 2 seconds, without preferred hosts. */
    public static final LeaderBalancing DEFAULT = new LeaderBalancing(Duration.ofSeconds(2), 16, group -> Set.of());

    /** @throws FlotillaException.InvalidRequest if a value is out of range */
    public LeaderBalancing {
        Objects.requireNonNull(preferredHosts, "preferredHosts");
        if (interval.compareTo(Duration.ofSeconds(1)) < 0
                || interval.compareTo(Limits.MAX_TIMEOUT) > 0
                || maxTransfers < 1) {
            throw new FlotillaException.InvalidRequest(
                    "interval must be 1 second to 1 day and maxTransfers at least 1, not " + interval + " and "
                            + maxTransfers);
        }
    }

    /**
     * Returns the hosts that may lead a group: the preferred ones among {@code available}, or all available hosts if
     * none is preferred. The balancer and placement both even out leaderships within this choice.
     *
     * @param available the hosts of the leader and of the voters that could take over
     */
    public List<String> candidates(long groupId, List<String> available) {
        Set<String> preferred = preferredHosts.apply(groupId);
        List<String> chosen = available.stream().filter(preferred::contains).toList();
        return chosen.isEmpty() ? available : chosen;
    }

    /** As {@link #candidates(long, List)}, but without the hosts that are slow, unless all candidates are. */
    public List<String> candidates(long groupId, List<String> available, Predicate<String> isSlow) {
        List<String> all = candidates(groupId, available);
        List<String> fast = all.stream().filter(isSlow.negate()).toList();
        return fast.isEmpty() ? all : fast;
    }

    /** Returns a copy with other preferred hosts. */
    public LeaderBalancing withPreferredHosts(LongFunction<Set<String>> hosts) {
        return new LeaderBalancing(interval, maxTransfers, hosts);
    }
}
