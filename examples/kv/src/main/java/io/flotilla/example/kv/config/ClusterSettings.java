package io.flotilla.example.kv.config;

import static java.util.Objects.requireNonNullElse;

import io.flotilla.FlotillaException;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.Limits;
import io.flotilla.example.kv.api.HostPort;
import io.flotilla.placement.PlacementConfig;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * How a node finds its cluster, and what it contributes to the first configuration.
 *
 * @param seeds the HTTP addresses in {@code join}
 * @param expect the number of seeds that bootstrap a cluster together; 0 if they never do
 * @param replicas the replication factor; 0 for every node
 * @param zone this node's failure domain; empty for none
 * @param leaderZone the zone whose nodes should lead; empty for any
 * @param replaceAfter zero for never
 * @param electionTimeoutMs the election timeout of this node's replicas
 */
public record ClusterSettings(
        List<HostPort> seeds,
        int expect,
        int replicas,
        String zone,
        String leaderZone,
        Duration replaceAfter,
        int electionTimeoutMs) {
    /** Whether these settings need a stored configuration. */
    public boolean needsConfig() {
        return replicas > 0 || !replaceAfter.isZero() || !leaderZone.isEmpty();
    }

    static ClusterSettings read(Settings settings, List<String> problems) {
        List<HostPort> seeds = new ArrayList<>();
        String join = settings.get("join");
        Set<String> invalid = new HashSet<>();
        for (String seed : join == null ? new String[0] : join.split(",", -1)) {
            try {
                if (!invalid.contains(seed)) {
                    seeds.add(HostPort.parse(seed.strip()));
                }
            } catch (IllegalArgumentException e) {
                invalid.add(seed);
                problems.add("join: " + e.getMessage());
            }
        }
        int expect = settings.number("bootstrap.expect", 1, Limits.MAX_MEMBERS, 0);
        if (expect > 0 && (expect != seeds.size() || expect != Set.copyOf(seeds).size())) {
            problems.add("bootstrap.expect is " + expect
                    + ", so join must list that many different HTTP addresses, not " + seeds);
        }
        String zone = requireNonNullElse(settings.get("zone"), "");
        String leaderZone = requireNonNullElse(settings.get("leader.zone"), "");
        Duration replaceAfter = settings.duration("replace.after", Duration.ZERO);
        try {
            var unusedHost = new PlacementConfig.Host("", zone, false);
            var unusedLeader = new PlacementConfig.Host("", leaderZone, false);
            var unused = PlacementConfig.Balancing.DEFAULT.withReplaceAfter(replaceAfter);
        } catch (FlotillaException e) {
            problems.add(String.valueOf(e.getMessage()));
        }
        return new ClusterSettings(
                List.copyOf(seeds),
                expect,
                settings.number("replicas", 0, Limits.MAX_MEMBERS / 2, 0),
                zone,
                leaderZone,
                replaceAfter,
                readElectionTimeoutMs(settings, problems));
    }

    private static int readElectionTimeoutMs(Settings settings, List<String> problems) {
        Duration timeout =
                settings.duration("election.timeout", Duration.ofMillis(GroupConfig.DEFAULT_ELECTION_TIMEOUT_MS));
        if (timeout.compareTo(Duration.ofMillis(300)) < 0 || timeout.compareTo(Duration.ofSeconds(30)) > 0) {
            problems.add("election.timeout must be within 300ms..30s, not " + settings.get("election.timeout"));
            return GroupConfig.DEFAULT_ELECTION_TIMEOUT_MS;
        }
        return (int) timeout.toMillis();
    }
}
