package io.flotilla.sim.fleet.episode;

import static io.flotilla.sim.fleet.episode.DirectoryHosts.GROUP;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.ProblemKind;
import io.flotilla.sim.Stage;
import io.flotilla.sim.check.Invariant;
import io.flotilla.statemachine.directory.Directories;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/**
 * Directory state machines join, fall behind, leave and are rebuilt under load, while a fault strikes at a random step
 * of their file systems. Every write must count once on every replica, and no file may be left over.
 */
final class DirectoryFaults {
    static final long LOG_BUDGET_BYTES = 1 << 20;

    private enum Fault {
        NONE,
        POWER_FAILS_ON_RECEIVER,
        POWER_FAILS_ON_SENDER,
        RECEIVER_IS_FULL,
        SENDER_IS_FULL,
        CHECKPOINTS_VANISH,
        LINK_BREAKS
    }

    private static final int ROUNDS = 3;

    private final Episode episode;
    private final Stage stage;
    private final DirectoryHosts hosts;

    private boolean loaded;
    private boolean writing;
    private long highestCount;
    /** The writes with an unknown outcome since the last one that succeeded. */
    private long unknown;

    private DirectoryFaults(Episode episode) {
        this.episode = episode;
        this.stage = episode.stage;
        this.hosts = new DirectoryHosts(episode, (int) episode.numbers.pick(0, 100, 30_000, 500_000));
    }

    static void run(long seed) {
        try (Episode episode = new Episode(seed, Invariant.DIRECTORIES_WHOLE, false, LOG_BUDGET_BYTES)) {
            DirectoryFaults faults = new DirectoryFaults(episode);
            episode.stage.setDelays(episode.numbers.pick(0, 0, 40));
            for (int round = 0; round < ROUNDS; round++) {
                faults.runRound();
            }
        }
    }

    private void runRound() {
        episode.await(hosts.host("h1").transferLeadership(GROUP, "h1", Episode.TIMEOUT));
        boolean joins = episode.numbers.chance(40);
        boolean rebuilds = !joins && episode.numbers.chance(40);
        String receiver = joins ? "h4" : "h3";
        if (joins && hosts.members().contains(receiver)) {
            episode.await(hosts.host("h1").groups().removeMember(GROUP, receiver, Episode.TIMEOUT));
            hosts.requireNoLeftovers();
        } else if (!joins && !rebuilds) {
            hosts.crash(receiver, survival());
        }
        hosts.compact();
        highestCount = hosts.write();
        unknown = 0;
        loaded = true;
        keepWriting();

        BooleanSupplier callHasEnded = () -> true;
        if (rebuilds) {
            NodeHost caller = hosts.host(receiver);
            CompletableFuture<?> call = caller.groups().rebuild(GROUP, Episode.TIMEOUT);
            callHasEnded = () -> call.isDone() || !caller.equals(hosts.host(receiver)); // a crash ends it too
        } else if (joins) {
            var unused = hosts.host("h2").addMember(GROUP, receiver, "", Episode.TIMEOUT);
        } else {
            episode.open(receiver);
        }
        inject(Fault.values()[(int) episode.numbers.below(Fault.values().length)], receiver);
        requireRecovery(receiver, callHasEnded);
    }

    private void keepWriting() {
        writing = loaded;
        if (loaded) {
            var unused = hosts.host("h5")
                    .sessions()
                    .propose(GROUP, new byte[8], Duration.ofSeconds(20))
                    .whenComplete((result, failure) -> episode.after(300, () -> {
                        if (failure == null) {
                            requireCount(result.value() - 1, "a write");
                            highestCount = result.value();
                        } else {
                            unknown++;
                        }
                        keepWriting();
                    }));
        }
    }

    private void requireCount(long count, String reader) {
        episode.require(
                count >= highestCount && count <= highestCount + unknown,
                () -> reader + " finds the count " + count + " after " + highestCount + " and " + unknown
                        + " unknown outcomes");
    }

    private void inject(Fault fault, String receiver) {
        long lastsMs = episode.numbers.pick(2_000, 15_000, 60_000);
        switch (fault) {
            case NONE -> {}
            case POWER_FAILS_ON_RECEIVER -> cutPower(receiver, 90);
            case POWER_FAILS_ON_SENDER -> cutPower("h1", 30);
            case RECEIVER_IS_FULL -> fill(receiver, 90, lastsMs);
            case SENDER_IS_FULL -> fill("h1", 20, lastsMs);
            case CHECKPOINTS_VANISH -> {
                for (long endMs = stage.nowMs() + lastsMs; stage.nowMs() < endMs; ) {
                    stage.runFor(episode.numbers.pick(1, 10, 100));
                    hosts.checkpoints("h1").forEach(DirectoryFaults::delete);
                }
            }
            case LINK_BREAKS -> {
                stage.runUntil(() -> !hosts.checkpoints("h1").isEmpty(), 5_000);
                stage.runFor(episode.numbers.below(300));
                stage.partition(List.of("h1"), List.of(receiver));
                stage.runFor(lastsMs);
                stage.heal();
            }
        }
    }

    private void cutPower(String hostId, int maxSteps) {
        hosts.disk(hostId).cutPowerAfter(episode.numbers.below(maxSteps));
        stage.runUntil(hosts.disk(hostId)::isOff, 10_000);
        hosts.crash(hostId, survival());
        stage.runFor(episode.numbers.pick(0, 3_000));
        episode.open(hostId);
    }

    private void fill(String hostId, int maxSteps, long lastsMs) {
        hosts.disk(hostId).fillAfter(episode.numbers.below(maxSteps));
        stage.runFor(lastsMs);
        hosts.disk(hostId).freeSpace();
    }

    private int survival() {
        return (int) episode.numbers.pick(0, 50, 100);
    }

    /** Health names a rebuild only once it has begun, so its call must have ended too. */
    private void requireRecovery(String receiver, BooleanSupplier callHasEnded) {
        hosts.within(() -> succeeds(hosts.host("h2").addMember(GROUP, receiver, "", Episode.TIMEOUT)), "no join");
        hosts.within(
                () -> callHasEnded.getAsBoolean()
                        && Episode.HOSTS.stream()
                                .allMatch(hostId -> !hosts.host(hostId).health().has(ProblemKind.REBUILDING)),
                "a rebuild does not end");
        loaded = false;
        hosts.within(() -> !writing, "a write does not end");
        for (String hostId : hosts.members()) {
            hosts.within(() -> isRunning(hostId), hostId + " does not recover");
            requireCount(hosts.count(hostId), hostId);
        }
        hosts.requireNoLeftovers();
    }

    private boolean isRunning(String hostId) {
        try {
            return succeeds(hosts.host(hostId).ready(GROUP, Duration.ofSeconds(5)));
        } catch (FlotillaException e) {
            return false;
        }
    }

    private boolean succeeds(CompletableFuture<?> call) {
        episode.until(call::isDone, "a call does not end");
        return !call.isCompletedExceptionally();
    }

    private static void delete(Path checkpoint) {
        try {
            Directories.delete(checkpoint);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
