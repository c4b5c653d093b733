package io.flotilla.sim.fleet.episode;

import io.flotilla.ClientAccess;
import io.flotilla.Codec;
import io.flotilla.FlotillaException;
import io.flotilla.GroupCaller;
import io.flotilla.GroupClient;
import io.flotilla.GroupCodec;
import io.flotilla.NamedGroups;
import io.flotilla.fleet.names.Catalog;
import io.flotilla.sim.Stage;
import io.flotilla.sim.check.Invariant;
import io.flotilla.statemachine.StateMachineFactory;
import java.io.DataInput;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * Hosts and clients wait for the later versions of a named group, through faults, moves and a replacement. Each answer
 * is linearizable. No waiter fails, and one whose condition holds is answered soon after the faults have ended.
 */
final class Waiters {
    enum Fault {
        NONE,
        CRASH,
        PARTITION,
        PAUSE,
        TRANSFER,
        MOVE,
        REPLACEMENT,
        /** It outlasts the time for which a replica holds remote waiters, and lets the group sleep. */
        SILENCE
    }

    private static final Codec<Long> NUMBER = Codec.of((value, out) -> out.writeLong(value), DataInput::readLong);
    static final GroupCodec<Long, Long, Long> CODEC = new GroupCodec<>(NUMBER, NUMBER, NUMBER);
    private static final String NAME = "queue";
    private static final List<String> HOSTS = Episode.HOSTS;
    private static final Duration LONG = Duration.ofHours(1);
    private static final int ROUNDS = 6;
    private static final int MAX_WAITERS = 300;
    /** Below the hold of remote waiters, whose end would hide a lost wake-up. */
    private static final long SOON_MS = 12_000;

    /** @param floor the highest version that any caller had seen before the call */
    private record Waiter(String caller, long after, long floor, CompletableFuture<Long> answer) {}

    private final Episode episode;
    private final Stage stage;
    private final Path directory;
    private final Map<String, GroupCaller> clients = new TreeMap<>();
    private final List<Waiter> waiters = new ArrayList<>();
    private final Map<String, Integer> reached;

    private long seen;
    private long sent;
    private int writing;

    private Waiters(Episode episode, boolean losesWakeUps, Path directory, Map<String, Integer> reached) {
        this.episode = episode;
        this.stage = episode.stage;
        this.directory = directory;
        this.reached = reached;
        boolean isSerial = !losesWakeUps && episode.numbers.chance(40);
        episode.machines = host -> isSerial
                ? StateMachineFactory.inMemory((_, _) -> new VersionMachine(() -> {}, false).serial())
                : StateMachineFactory.concurrent((_, _) ->
                        new VersionMachine(() -> stage.block(host, episode.numbers.pick(0, 0, 0, 30)), losesWakeUps));
        episode.settings = config -> config.clients(ClientAccess.admins(ClientAccess.ANY_CLIENT));
        HOSTS.forEach(episode::open);
        episode.await(new Catalog(episode).found(HOSTS, 3));
        List<String> seeds = HOSTS.stream().map(id -> id + ":1").toList();
        for (String machine : List.of("h1", "h4")) {
            clients.put(
                    "client " + machine,
                    stage.startClient(machine, seeds, _ -> {}).client());
        }
        episode.await(names().create(NAME, Episode.TIMEOUT));
    }

    static void run(long seed, Path directory) {
        run(seed, false, directory, new TreeMap<>());
    }

    /** @param reached counts the faults, and the ends of the waiters */
    static void run(long seed, boolean losesWakeUps, Path directory, Map<String, Integer> reached) {
        try (Episode episode = new Episode(seed, Invariant.CALLS_END, true)) {
            Waiters run = new Waiters(episode, losesWakeUps, directory, reached);
            for (int round = 0; round < ROUNDS; round++) {
                episode.stage.setDelays(episode.numbers.pick(0, 0, 5, 40));
                run.work(500);
                run.inject(run.pick(List.of(Fault.values())));
                run.settle();
            }
            run.checkDeadlines();
        }
    }

    private NamedGroups names() {
        return NamedGroups.of(Objects.requireNonNull(clients.get("client h1")));
    }

    private Map<String, GroupCaller> callers() {
        Map<String, GroupCaller> all = new TreeMap<>(clients);
        all.putAll(stage.hosts());
        return all;
    }

    private void work(long ms) {
        for (long untilMs = stage.nowMs() + ms; stage.nowMs() < untilMs; ) {
            if (episode.numbers.chance(50)) {
                write();
            }
            startWaiter(episode.numbers.pick(-1, 0, 0, 1, 5, 50));
            if (episode.numbers.chance(10) && !waiters.isEmpty()) {
                pick(waiters).answer.cancel(false);
            }
            stage.runFor(episode.numbers.pick(0, 3, 50, 300));
        }
    }

    private void write() {
        sent++;
        writing++;
        var _ = GroupClient.of(pick(List.copyOf(clients.values())), NAME, CODEC)
                .propose(1L, Episode.TIMEOUT)
                .whenComplete((applied, failure) -> {
                    writing--;
                    seen = failure == null ? Math.max(seen, applied.result()) : seen;
                });
    }

    private void startWaiter(long ahead) {
        waiters.removeIf(this::hasEnded);
        if (waiters.size() < MAX_WAITERS) {
            var caller = pick(List.copyOf(callers().entrySet()));
            long after = seen + ahead;
            long floor = seen;
            CompletableFuture<Long> answer =
                    GroupClient.of(caller.getValue(), NAME, CODEC).read(after, LONG);
            var _ = answer.thenAccept(version -> seen = Math.max(seen, version));
            waiters.add(new Waiter(caller.getKey(), after, floor, answer));
        }
    }

    /** Checks the outcome, if there is one. */
    private boolean hasEnded(Waiter waiter) {
        switch (waiter.answer.state()) {
            case RUNNING -> {
                return false;
            }
            case SUCCESS -> {
                long version = waiter.answer.resultNow();
                episode.require(
                        version > waiter.after && version >= waiter.floor && version <= sent,
                        () -> waiter + " gets the version " + version + " after " + sent + " writes");
            }
            case FAILED -> episode.require(false, () -> waiter + " fails: " + waiter.answer.exceptionNow());
            case CANCELLED -> {}
        }
        reached.merge(waiter.answer.state().name(), 1, Integer::sum);
        return true;
    }

    private void inject(Fault fault) {
        reached.merge(fault.name(), 1, Integer::sum);
        long group = episode.await(names().idOf(NAME, Episode.TIMEOUT));
        String leader = episode.await(episode.host(1).groups().findLeader(group, Episode.TIMEOUT))
                .hostId();
        String victim = episode.numbers.chance(50) ? leader : pick(HOSTS);
        List<String> others = HOSTS.stream().filter(id -> !id.equals(victim)).toList();
        long forMs = episode.numbers.pick(300, 4_000, 20_000);
        switch (fault) {
            case NONE -> {}
            case CRASH -> {
                waiters.removeIf(waiter -> hasEnded(waiter) || waiter.caller.equals(victim));
                stage.crash(victim);
            }
            case PARTITION -> stage.partition(Set.of(victim), others);
            case PAUSE -> stage.world().host(HOSTS.indexOf(victim) + 1).pause(forMs * 1_000_000);
            case TRANSFER -> {
                var _ = episode.host(1).transferLeadership(group, pick(others), Episode.TIMEOUT);
            }
            case MOVE -> {
                var placement = episode.host(1).placement();
                var config = Objects.requireNonNull(episode.await(placement.read(Episode.TIMEOUT)));
                episode.await(placement.update(config.withPins(Map.of(group, others.subList(0, 3))), Episode.TIMEOUT));
            }
            case REPLACEMENT -> {
                episode.until(() -> writing == 0, "the writes do not end"); // so that no version is discarded
                Path file = directory.resolve("waiters.snapshot");
                episode.await(names().export(NAME, file, Episode.TIMEOUT));
                episode.await(names().replace(NAME, group, file, Episode.TIMEOUT));
            }
            case SILENCE -> stage.runFor(70_000);
        }
        work(forMs);
        stage.heal();
        HOSTS.stream().filter(id -> !stage.hosts().containsKey(id)).forEach(episode::open);
    }

    /** Ends with a write that races with lookups, so that no later one can make up for a lost wake-up. */
    private void settle() {
        episode.until(() -> writing == 0, "the writes do not end");
        stage.runFor(SOON_MS);
        requireAnswers();
        for (int i = 0; i < 5; i++) {
            startWaiter(0);
            stage.runFor(episode.numbers.below(3));
        }
        write();
        stage.runFor(SOON_MS);
        requireAnswers();
    }

    private void requireAnswers() {
        waiters.removeIf(this::hasEnded);
        for (Waiter waiter : waiters) {
            episode.require(waiter.after >= seen, () -> waiter + " still waits at the version " + seen);
        }
    }

    private void checkDeadlines() {
        stage.setDelays(episode.numbers.pick(0, 40, 70));
        callers().forEach((name, caller) -> {
            var answer = GroupClient.of(caller, NAME, CODEC).read(Long.MAX_VALUE, Duration.ofSeconds(3));
            episode.until(answer::isDone, "a waiter outlasts its deadline");
            episode.require(
                    answer.exceptionNow() instanceof FlotillaException.StillWaiting,
                    () -> "a waiter of " + name + " ends with " + answer.exceptionNow());
        });
    }

    private <T> T pick(List<T> all) {
        return all.get((int) episode.numbers.below(all.size()));
    }
}
