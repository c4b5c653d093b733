package io.flotilla.sim.fleet.episode;

import static io.flotilla.sim.fleet.episode.ThinLinkHosts.HOSTS;

import io.flotilla.sim.SeededNumbers;

/**
 * Checks {@link Invariant#LOAD_RECOVERS}. The load takes a quarter of each link, and the elections after an outage of
 * all hosts need the whole link for several election timeouts.
 */
final class ThinLinkOutage {
    private static final int LINK_KBIT = 1000;
    private static final int REQUESTS_PER_SECOND = 350;
    private static final int PERIOD_SECONDS = 2;
    private static final long RECOVERY_MS = 30_000;

    private ThinLinkOutage() {}

    static void run(long seed) {
        SeededNumbers numbers = new SeededNumbers(seed ^ 0x7411_11C5L);
        try (ThinLinkHosts hosts =
                new ThinLinkHosts(seed, (int) numbers.pick(300, 400), (int) numbers.pick(1, 4, 16))) {
            for (int host = 1; host <= HOSTS.size(); host++) {
                hosts.stage.world().network().setBandwidth(host, LINK_KBIT);
            }
            var before = hosts.load(HOSTS, REQUESTS_PER_SECOND, PERIOD_SECONDS);
            hosts.require(before.keptUp(), () -> "before the outage: " + before);
            if (numbers.chance(50)) {
                HOSTS.forEach(hosts.stage::crash);
                hosts.stage.runFor(numbers.pick(100, 5000));
                HOSTS.forEach(hosts::open);
            } else {
                hosts.stage.world().network().cutAll(Long.MAX_VALUE);
                hosts.load(HOSTS, REQUESTS_PER_SECOND, (int) numbers.pick(3, 5));
                hosts.stage.heal();
            }
            awaitRecovery(hosts);
        }
    }

    private static void awaitRecovery(ThinLinkHosts hosts) {
        long deadlineMs = hosts.stage.nowMs() + RECOVERY_MS;
        int calmPeriods = 0;
        while (calmPeriods < 2) {
            var results = hosts.load(HOSTS, REQUESTS_PER_SECOND, PERIOD_SECONDS);
            calmPeriods = results.keptUp() && hosts.areReady() ? calmPeriods + 1 : 0;
            hosts.require(
                    calmPeriods > 0 || hosts.stage.nowMs() < deadlineMs,
                    () -> RECOVERY_MS + " ms after the outage: " + results + "; all hosts ready: " + hosts.areReady());
        }
    }
}
