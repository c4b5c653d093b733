package io.flotilla.sim.fleet.episode;

import io.flotilla.ClientAccess;
import io.flotilla.ClusterClient;
import io.flotilla.Outcome;
import io.flotilla.ProposalResult;
import io.flotilla.Routing;
import io.flotilla.request.Futures;
import io.flotilla.sim.ClientProcess;
import io.flotilla.sim.check.Invariant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * A client's paths stall while its large commands exceed the socket's buffer, so that one is sent in part. The client
 * then sends it again, on the same connection or another. The group's count must match the reported outcomes.
 */
final class StalledClient {
    private static final List<String> SERVERS = List.of("h1", "h2", "h3");
    private static final long GROUP = 1;
    private static final int ROUNDS = 3;

    private final Episode episode;
    private final ClientProcess process;
    private long count;

    private StalledClient(Episode episode) {
        this.episode = episode;
        episode.settings = config -> config.clients(ClientAccess.writers(ClientAccess.ANY_CLIENT))
                .engine(episode.engine.withMaxBytesInMemory(64 << 20));
        SERVERS.forEach(episode::open);
        episode.create(GROUP, GROUP + 1, SERVERS.toArray(String[]::new));
        episode.stage.setDelays(episode.numbers.pick(0, 5, 40));
        this.process = episode.stage.startClient("h5", List.of(pickServer() + ":1"), config -> {});
    }

    static void run(long seed) {
        try (Episode episode = new Episode(seed, Invariant.NO_PHANTOMS, false)) {
            StalledClient client = new StalledClient(episode);
            for (int round = 0; round < ROUNDS; round++) {
                client.runRound();
            }
        }
    }

    private void runRound() {
        ClusterClient client = process.client();
        count = episode.await(client.sessions().propose(GROUP, new byte[1], Episode.TIMEOUT))
                .value();
        List<String> stalled = episode.numbers.chance(70) ? SERVERS : List.of(pickServer());
        stalled.forEach(server -> process.network().setCut(server, true));
        List<CompletableFuture<ProposalResult>> calls = new ArrayList<>();
        for (long left = episode.numbers.pick(2, 3); left > 0; left--) {
            byte[] command = new byte[600_000 + (int) episode.numbers.below(300_000)];
            calls.add(
                    episode.numbers.chance(25)
                            ? client.sessions().propose(GROUP, command, Episode.TIMEOUT)
                            : client.propose(GROUP, command, Episode.TIMEOUT, Routing.FORWARD));
        }
        // Shorter than the time after which a server is suspect, longer, and longer than the life of the connection.
        episode.stage.runFor(episode.numbers.pick(500, 1_500, 2_500, 5_000, 12_000));
        if (episode.numbers.chance(15)) {
            process.network().reset();
        }
        process.network().heal();
        episode.until(() -> calls.stream().allMatch(CompletableFuture::isDone), "a call does not end");
        episode.stage.runFor(1_000);
        check(calls);
    }

    private void check(List<CompletableFuture<ProposalResult>> calls) {
        Set<Long> values = new HashSet<>();
        List<Outcome> outcomes = new ArrayList<>();
        for (CompletableFuture<ProposalResult> call : calls) {
            try {
                long value = call.join().value();
                episode.require(value > count && values.add(value), () -> "a command has another's result " + value);
                outcomes.add(Outcome.APPLIED);
            } catch (CompletionException e) {
                outcomes.add(Futures.toFlotillaException(e).outcome());
            }
        }
        Object now = episode.await(episode.host(1).read(GROUP, "count", Episode.TIMEOUT));
        long applied = now instanceof Long total ? total - count : -1;
        long atLeast = outcomes.stream().filter(Outcome.APPLIED::equals).count();
        long atMost =
                outcomes.stream().filter(each -> each != Outcome.NOT_APPLIED).count();
        episode.require(
                applied >= atLeast && applied <= atMost,
                () -> applied + " commands were applied, but the client reports " + outcomes);
    }

    private String pickServer() {
        return SERVERS.get((int) episode.numbers.below(SERVERS.size()));
    }
}
