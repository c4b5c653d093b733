package io.flotilla.sim.fleet.episode;

import io.flotilla.FlotillaException;
import io.flotilla.Groups;
import io.flotilla.NodeHost;
import io.flotilla.engine.runtime.InternalLimits;
import io.flotilla.fleet.Fleet;
import io.flotilla.model.MemberSpec;
import io.flotilla.model.Membership;
import io.flotilla.request.Futures;
import io.flotilla.sim.Stage;
import io.flotilla.sim.check.Invariant;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import java.util.stream.LongStream;

/**
 * h1 runs each administrative call as a plain loop over more groups than it has slots, while another host crashes, is
 * cut off, or loses its disk for a while. Every call must end by its deadline. Only a fault may fail one, and then a
 * repetition succeeds. While changes wait for a host that is down, no replica may take a step.
 */
final class Loops {
    private static final int GROUPS = 8;
    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    /** The time in which hosts recover from a fault, and idle groups fall asleep. */
    private static final long SETTLE_MS = 12_000;

    private static final List<String> FIRST_HOSTS = List.of("h1", "h2", "h3");

    private final Episode episode;
    private final Stage stage;
    private final NodeHost caller;
    private final Groups groups;
    private List<String> victims = List.of("h2", "h3");

    private Loops(Episode episode) {
        this.episode = episode;
        this.stage = episode.stage;
        List.of("h2", "h3", "h4", "h5").forEach(episode::open);
        this.caller = episode.open("h1");
        this.groups = caller.groups();
    }

    static void run(long seed) {
        InternalLimits limits = Fleet.limits(8, InternalLimits.PRODUCTION.groupsInProgress());
        try (Episode episode = new Episode(seed, Invariant.LIVENESS, false, 0, limits)) {
            new Loops(episode).run();
        }
    }

    private void run() {
        stage.setDelays(episode.numbers.pick(0, 0, 40));
        loop("create", group -> groups.create(group, FIRST_HOSTS, TIMEOUT));
        loop("first write", this::writeFirst);
        loop("transfer", group -> groups.transferLeadership(group, FIRST_HOSTS.get((int) group % 3), TIMEOUT));
        loop("snapshot", group -> groups.snapshot(group, TIMEOUT));
        loop("check", this::check);
        loop("add", group -> groups.addMember(group, "h4", "", TIMEOUT));
        MemberSpec voter = MemberSpec.voter("");
        loop("replace", group -> groups.reconfigure(group, Map.of("h1", voter, "h3", voter, "h4", voter), TIMEOUT));
        victims = List.of("h3", "h4");
        loop("rebuild", group -> groups.rebuild(group, TIMEOUT));
        addHostThatIsDown();
        loop("remove", this::removeLastHost);
        for (long group = 0; group < GROUPS; group++) {
            Membership members =
                    episode.await(groups.membership(group, TIMEOUT)).membership();
            Object count = episode.await(caller.read(group, new byte[0], TIMEOUT));
            episode.require(
                    members.all().values().stream().sorted().toList().equals(List.of("h1", "h3", "h4"))
                            && Long.valueOf(1).equals(count),
                    () -> "the loops leave the members " + members + " and the count " + count);
        }
        loop("destroy", group -> groups.destroy(group, TIMEOUT));
    }

    private CompletableFuture<?> writeFirst(long group) {
        return caller.sessions().propose(group, new byte[8], TIMEOUT);
    }

    private CompletableFuture<?> check(long group) {
        return groups.checkConsistency(group, TIMEOUT).thenAccept(report -> {
            if (!report.failures().isEmpty() || !report.isConsistent()) {
                throw new IllegalStateException(report.toString());
            }
        });
    }

    /** A removal whose outcome was unknown may have been applied. */
    private CompletableFuture<?> removeLastHost(long group) {
        return groups.membership(group, TIMEOUT)
                .thenCompose(now -> now.membership().hasHost("h5")
                        ? groups.removeMember(group, "h5", TIMEOUT)
                        : CompletableFuture.completedFuture(now.membership()));
    }

    private void loop(String name, LongFunction<CompletableFuture<?>> operation) {
        SortedMap<Long, CompletableFuture<?>> calls = start(operation);
        boolean faulty = episode.numbers.chance(30);
        if (faulty) {
            injectFault();
        }
        finish(name, operation, calls, faulty);
    }

    private SortedMap<Long, CompletableFuture<?>> start(LongFunction<CompletableFuture<?>> operation) {
        SortedMap<Long, CompletableFuture<?>> calls = new TreeMap<>();
        LongStream.range(0, GROUPS).forEach(group -> calls.put(group, operation.apply(group)));
        return calls;
    }

    private void finish(
            String name,
            LongFunction<CompletableFuture<?>> operation,
            SortedMap<Long, CompletableFuture<?>> calls,
            boolean faulty) {
        episode.require(
                stage.runUntil(Futures.allSettled(calls.values())::isDone, TIMEOUT.toMillis() + 1_000),
                () -> "a call of the loop \"" + name + "\" outlasts its deadline" + episode.describeHosts());
        stage.runFor(faulty ? SETTLE_MS : 1_000);
        calls.forEach((group, call) -> {
            if (call.isCompletedExceptionally()) {
                FlotillaException failure = call.handle((result, cause) -> Futures.toFlotillaException(cause))
                        .join();
                episode.require(
                        faulty
                                && !(failure instanceof FlotillaException.Busy)
                                && !(failure instanceof FlotillaException.DeadlineExceeded),
                        () -> "\"" + name + "\" fails for group " + group + ": " + failure + episode.describeHosts());
                episode.await(operation.apply(group));
            }
        });
    }

    private void injectFault() {
        stage.runFor(episode.numbers.pick(0, 5, 50, 500));
        String victim = victims.get((int) episode.numbers.below(victims.size()));
        long lastsMs = episode.numbers.pick(300, 2_000, 12_000);
        switch ((int) episode.numbers.below(3)) {
            case 0 -> {
                stage.crash(victim);
                stage.runFor(lastsMs);
                episode.open(victim);
            }
            case 1 -> {
                stage.hangStore(victim, true);
                stage.runFor(lastsMs);
                stage.hangStore(victim, false);
            }
            default -> {
                setCut(victim, true);
                stage.runFor(lastsMs);
                setCut(victim, false);
            }
        }
    }

    private void setCut(String victim, boolean isCut) {
        Episode.HOSTS.stream().filter(other -> !other.equals(victim)).forEach(other -> {
            stage.setCut(victim, other, isCut);
            stage.setCut(other, victim, isCut);
        });
    }

    private void addHostThatIsDown() {
        stage.crash("h5");
        LongFunction<CompletableFuture<?>> add = group -> groups.addMember(group, "h5", "", TIMEOUT);
        SortedMap<Long, CompletableFuture<?>> calls = start(add);
        if (episode.numbers.chance(60)) {
            stage.runFor(episode.numbers.pick(0, 15_000));
            injectFault();
        }
        stage.runFor(2 * SETTLE_MS);
        long before = steps();
        stage.runFor(SETTLE_MS);
        long taken = steps() - before;
        if (episode.engine.hibernation() && taken > 0) {
            throw stage.world()
                    .violated(
                            Invariant.NO_VAIN_WORK,
                            "changes that only wait take " + taken + " steps" + episode.describeHosts());
        }
        episode.open("h5");
        finish("add while down", add, calls, false);
    }

    private long steps() {
        return stage.hosts().values().stream()
                .mapToLong(host -> host.info().counters().getOrDefault("protocol_steps", 0L))
                .sum();
    }
}
