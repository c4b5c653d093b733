package io.flotilla.sim.fleet.episode;

import io.flotilla.NodeHost;
import io.flotilla.ProblemKind;
import io.flotilla.Routing;
import io.flotilla.sim.Stage;
import io.flotilla.sim.check.Invariant;
import io.flotilla.testkit.InMemoryDisk;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * A client is killed and a member leaves, while the remaining hosts restart and lose their links and disks for longer
 * than it takes to forget a peer. They have no configured addresses, so only their memberships tell which peers they
 * need.
 */
final class ForgottenPeers {
    private static final List<String> SERVERS = List.of("h1", "h2", "h4");
    private static final String LEAVER = "h3";
    private static final String CLIENT = "h5";
    private static final Map<String, String> SERVER_ADDRESSES = Map.of("h1", "h1:1", "h2", "h2:1", "h4", "h4:1");
    /** Twice the expiry at the default election timeout. */
    private static final long BOUND_MS = 30_000;

    private static final long CHECK_MS = 500;

    private final Episode episode;
    private final Stage stage;
    /** The hosts that every running server must keep dialling. */
    private final List<String> needed = new ArrayList<>(SERVERS);

    private ForgottenPeers(Episode episode) {
        this.episode = episode;
        this.stage = episode.stage;
    }

    static void run(long seed) {
        try (Episode episode = new Episode(seed, Invariant.PEERS_FORGOTTEN, false)) {
            new ForgottenPeers(episode).run();
        }
    }

    private void run() {
        InMemoryDisk earlierDisk = createGroups();
        useClient();
        stage.crash(CLIENT);
        stage.setPeerAddresses(CLIENT, SERVER_ADDRESSES);

        // The leaver is down and stays in group 2, so it is needed even where that group's replica is stopped.
        retry(() -> stage.host("h1").groups().removeMember(1, LEAVER, Episode.TIMEOUT));
        stage.crash(LEAVER);
        needed.add(LEAVER);
        injectFaults();
        episode.await(stage.host("h1").groups().stopReplica(2));
        requireForgotten(CLIENT);
        stage.host("h1").startReplica(2, episode.machines.apply("h1"));

        needed.remove(LEAVER);
        retry(() -> stage.host("h2").groups().removeMember(2, LEAVER, Episode.TIMEOUT));
        injectFaults();
        requireForgotten(LEAVER);
        episode.until(
                () -> SERVERS.stream()
                        .allMatch(id -> stage.host(id).health().problems().isEmpty()),
                "a server still reports a problem");
        episode.await(stage.host("h4").groups().create(3, SERVERS, Episode.TIMEOUT));

        useClient();
        requireRefusal(earlierDisk);
    }

    /** Creates groups 1 and 2 on h1 to h4. Returns a copy of the leaver's disk from before its last start. */
    private InMemoryDisk createGroups() {
        List<String> initial = List.of("h1", "h2", LEAVER);
        initial.forEach(id -> stage.setPeerAddresses(id, Map.of("h1", "h1:1", "h2", "h2:1", LEAVER, "h3:1")));
        stage.setPeerAddresses("h4", Map.of());
        // A client needs the address of every host that may lead.
        stage.setPeerAddresses(CLIENT, Map.of("h1", "h1:1", "h2", "h2:1", LEAVER, "h3:1", "h4", "h4:1"));
        initial.forEach(episode::open);
        episode.open("h4");
        episode.create(1, 3, "h1", "h2", LEAVER);
        stage.setDelays(episode.numbers.pick(0, 0, 40, 125));
        stage.crash(LEAVER);
        InMemoryDisk copy = stage.disk(LEAVER).copy();
        episode.open(LEAVER);
        for (long group : List.of(1L, 2L)) {
            retry(() -> stage.host("h1").addMember(group, "h4", "h4:1", Episode.TIMEOUT));
        }
        stage.runFor(5_000);
        for (String id : SERVERS) {
            stage.setPeerAddresses(id, Map.of());
            stage.host(id).setAddresses(Map.of());
        }
        return copy;
    }

    private void useClient() {
        NodeHost client = episode.open(CLIENT);
        retry(() -> client.propose(1, new byte[1], Episode.TIMEOUT, Routing.FORWARD));
    }

    private void injectFaults() {
        for (long count = episode.numbers.below(4); count > 0; count--) {
            int first = (int) episode.numbers.below(SERVERS.size());
            String victim = SERVERS.get(first);
            String other = SERVERS.get((first + 1) % SERVERS.size());
            long lastsMs = episode.numbers.pick(500, 5_000, 20_000, 40_000);
            switch ((int) episode.numbers.below(4)) {
                case 0 -> {
                    stage.crash(victim);
                    watch(lastsMs);
                    episode.open(victim);
                }
                case 1 -> {
                    stage.hangStore(victim, true);
                    watch(lastsMs);
                    stage.hangStore(victim, false);
                }
                case 2 -> cut(victim, List.of(other), lastsMs);
                default ->
                    cut(
                            victim,
                            SERVERS.stream().filter(id -> !id.equals(victim)).toList(),
                            lastsMs);
            }
        }
    }

    private void cut(String victim, List<String> others, long lastsMs) {
        stage.partition(List.of(victim), others);
        watch(lastsMs);
        for (String other : others) { // unlike heal, this keeps the delays
            stage.setCut(victim, other, false);
            stage.setCut(other, victim, false);
        }
    }

    /** Lets time pass, and checks that no needed peer is forgotten meanwhile. */
    private void watch(long ms) {
        for (long passedMs = 0; passedMs < ms; passedMs += CHECK_MS) {
            stage.runFor(CHECK_MS);
            stage.hosts()
                    .forEach((id, host) -> episode.require(
                            host.addresses().keySet().containsAll(needed),
                            () -> id + " needs " + needed + ", but knows only " + host.addresses()));
        }
    }

    private void requireForgotten(String peer) {
        watch(BOUND_MS);
        for (String id : SERVERS) {
            NodeHost host = stage.host(id);
            episode.require(
                    !host.addresses().containsKey(peer)
                            && !host.info().connections().containsKey(peer)
                            && !host.info().peers().containsKey(peer)
                            && !host.status().contains(peer),
                    () -> id + " still dials or reports " + peer + ": " + host.status());
        }
    }

    /** The forgotten member returns with a wiped or a rolled-back disk, and does not ask to join. */
    private void requireRefusal(InMemoryDisk earlierDisk) {
        boolean wiped = episode.numbers.chance(50);
        if (wiped) {
            stage.wipe(LEAVER);
        } else {
            stage.waive(Invariant.RECOVERY); // the disk is rolled back on purpose
            stage.restore(LEAVER, earlierDisk);
        }
        stage.configure((id, config) -> {});
        stage.setPeerAddresses(LEAVER, Map.of("h1", "h1:1"));
        NodeHost returned = stage.start(LEAVER);
        episode.until(
                () -> wiped
                        ? stage.host("h1").health().has(ProblemKind.PEER_REFUSED, "h3")
                        : returned.health().has(ProblemKind.ROLLED_BACK),
                "the lost store of a forgotten member is accepted");
        stage.crash(LEAVER);
        requireForgotten(LEAVER);
    }

    /** Repeats a call that may meet an election or a new connection. */
    private void retry(Supplier<CompletableFuture<?>> call) {
        for (int attempt = 1; attempt < 5; attempt++) {
            CompletableFuture<?> result = call.get();
            episode.until(result::isDone, "a call does not end");
            if (!result.isCompletedExceptionally()) {
                return;
            }
            stage.runFor(1_000);
        }
        episode.await(call.get());
    }
}
