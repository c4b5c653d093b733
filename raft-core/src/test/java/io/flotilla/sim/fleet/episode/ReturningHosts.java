package io.flotilla.sim.fleet.episode;

import io.flotilla.LeaderInfo;
import io.flotilla.Routing;
import io.flotilla.sim.check.Invariant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A minority of hosts is killed and returns, beside busy and sleeping groups. Their replicas ask for their leaders at
 * once, and must depose none that has stayed connected to a quorum.
 */
final class ReturningHosts {
    private static final int GROUPS = 10;
    private static final int ROUNDS = 5;

    private final Episode episode;
    private final List<String> hosts;

    private ReturningHosts(Episode episode) {
        this.episode = episode;
        this.hosts = Episode.HOSTS.subList(0, (int) episode.numbers.pick(3, 5));
        hosts.forEach(episode::open);
        episode.create(1, GROUPS + 1, hosts.toArray(String[]::new));
        episode.stage.setDelays(episode.numbers.pick(0, 5, 40));
    }

    static void run(long seed) {
        try (Episode episode = new Episode(seed, Invariant.NO_VAIN_WORK, false)) {
            ReturningHosts run = new ReturningHosts(episode);
            for (int round = 0; round < ROUNDS; round++) {
                run.runRound();
            }
        }
    }

    private void runRound() {
        int first = (int) episode.numbers.below(hosts.size());
        List<String> killed =
                List.of(hosts.get(first), hosts.get((first + 1) % hosts.size())).subList(0, hosts.size() / 2);
        String observer = hosts.get((first + 2) % hosts.size());
        episode.stage.runFor(episode.numbers.pick(2_000, 20_000));
        Map<Long, LeaderInfo> staying = new TreeMap<>();
        for (long group = 1; group <= GROUPS; group++) {
            LeaderInfo leader = episode.stage.host(observer).leader(group);
            if (!killed.contains(leader.hostId())) {
                staying.put(group, leader);
            }
        }
        killed.forEach(episode.stage::crash);
        writeToSome(observer);
        episode.stage.runFor(episode.numbers.pick(0, 300, 3_000, 20_000));
        for (String host : killed) {
            episode.open(host);
            writeToSome(observer);
            episode.stage.runFor(episode.numbers.below(100));
        }
        episode.until(
                () -> hosts.stream()
                        .allMatch(host -> episode.stage.host(host).health().ready()),
                "the hosts do not become ready");
        episode.stage.runFor(3_000);
        staying.forEach((group, before) -> {
            LeaderInfo now = episode.stage.host(observer).leader(group);
            episode.require(
                    now.term() == before.term(),
                    () -> "the return of " + killed + " has replaced " + before + " by " + now + " in group " + group);
        });
    }

    private void writeToSome(String host) {
        for (long group = 1; group <= GROUPS / 2; group++) {
            var unused = episode.stage.host(host).propose(group, new byte[1], Episode.TIMEOUT, Routing.FORWARD);
        }
    }
}
