package io.flotilla.sim.fleet.episode;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.ProblemKind;
import io.flotilla.ReplicaRole;
import io.flotilla.placement.Placement;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.request.Futures;
import io.flotilla.sim.Stage;
import io.flotilla.sim.check.Invariant;
import io.flotilla.statemachine.DamagedStateException;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.directory.ReplicaDirectory;
import io.flotilla.statemachine.testkit.fs.CrashFileSystem;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Hosts with placement and a state disk each, and one group of {@link CheckedCounter}s on the first three. */
final class StateHosts implements AutoCloseable {
    static final long GROUP = 1;
    static final int TABLE_BYTES = 3 << 20;
    static final List<String> MEMBERS = List.of("h1", "h2", "h3");
    private static final long STEP_MS = 300_000;

    final Episode episode;
    final Stage stage;
    /** Makes the state machines of the replicas that start from now on. */
    Supplier<CheckedCounter> counters = () -> new CheckedCounter(TABLE_BYTES);
    /** Runs after each {@link #write}. */
    Runnable invariant = () -> {};

    private final Map<String, CrashFileSystem> disks = new TreeMap<>();
    private long count;

    /** Host h4 runs outside the configuration until {@link #addSpare}, and h5 is the client. */
    StateHosts(long seed, Duration replaceAfter) {
        episode = new Episode(seed, Invariant.STATE_PROTECTED, true, DirectoryFaults.LOG_BUDGET_BYTES);
        stage = episode.stage;
        Episode.HOSTS.forEach(hostId -> disks.put(hostId, new CrashFileSystem(episode.numbers.nextLong())));
        episode.machines = hostId -> StateMachineFactory.inDirectory(root(hostId), (group, replica) -> counters.get());
        episode.settings = config -> config.stateDirectory(root(config.build().hostId()));
        Episode.HOSTS.forEach(episode::open);
        Map<String, PlacementConfig.Host> placed = new TreeMap<>();
        for (String hostId : MEMBERS) {
            host(hostId).placement().bootstrap(MEMBERS);
            placed.put(hostId, new PlacementConfig.Host("", "", false));
        }
        episode.await(host("h1")
                .placement()
                .update(
                        PlacementConfig.ofRegistry(3, placed)
                                .withBalancing(PlacementConfig.Balancing.DEFAULT.withReplaceAfter(replaceAfter)),
                        Episode.TIMEOUT));
        episode.await(host("h1").groups().create(GROUP, Episode.TIMEOUT));
        within(() -> MEMBERS.stream().allMatch(this::votes), "the group does not start");
        compactPast(host("h1").info(GROUP).lastIndex() + 1, MEMBERS);
        stage.setDelays(episode.numbers.pick(0, 0, 40));
    }

    void compactPast(long index, List<String> hostIds) {
        within(
                () -> {
                    write(256 << 10);
                    return hostIds.stream()
                            .allMatch(hostId -> host(hostId).info(GROUP).firstIndex() > index);
                },
                "the logs are not compacted");
    }

    NodeHost host(String hostId) {
        return stage.host(hostId);
    }

    CrashFileSystem disk(String hostId) {
        return Objects.requireNonNull(disks.get(hostId));
    }

    Path root(String hostId) {
        return disk(hostId).getPath("/state");
    }

    void configure(UnaryOperator<PlacementConfig> change) {
        Placement placement = host("h1").placement();
        episode.await(placement.update(
                change.apply(Objects.requireNonNull(episode.await(placement.read(Episode.TIMEOUT)))), Episode.TIMEOUT));
    }

    void addSpare() {
        configure(config -> config.withHost("h4", new PlacementConfig.Host("", "", false)));
    }

    /** Every write must succeed, and count once. */
    void write(int bytes) {
        long result = episode.await(host("h5").sessions().propose(GROUP, new byte[bytes], Episode.TIMEOUT))
                .value();
        count++;
        require(result == count, "write " + count + " returns " + result);
        invariant.run();
    }

    /** Returns whether a linearizable read of the table succeeds. It must be right, or report damage. */
    boolean scan(String hostId) {
        var read = host(hostId).read(GROUP, CheckedCounter.SCAN, Episode.TIMEOUT);
        Throwable failure = failureOf(read);
        require(
                failure == null
                        ? Long.valueOf(count).equals(read.join())
                        : failure instanceof FlotillaException.LookupFailed
                                && failure.getCause() instanceof DamagedStateException,
                "a read on " + hostId + " ends with " + read);
        return failure == null;
    }

    @Nullable
    Throwable failureOf(CompletableFuture<?> call) {
        episode.until(call::isDone, "a call does not end");
        return call.<@Nullable Throwable>handle(
                        (result, cause) -> cause == null ? null : Futures.toFlotillaException(cause))
                .join();
    }

    ReplicaDirectory directory(String hostId) {
        return new ReplicaDirectory(
                root(hostId), GROUP, host(hostId).info(GROUP).replicaId());
    }

    /** Damages the table of a host's replica, or undoes that. */
    void setDamaged(String hostId, boolean damaged) throws IOException {
        ReplicaDirectory directory = directory(hostId);
        CheckedCounter.write(
                directory.stateOf(Objects.requireNonNull(directory.live())).resolve(CheckedCounter.TABLE),
                new byte[] {(byte) (damaged ? 1 : 0)});
    }

    /** The replica directories, on all hosts, in which a generation has a damaged table. */
    List<Path> damagedDirectories() {
        return Episode.HOSTS.stream()
                .flatMap(hostId -> DirectoryHosts.list(root(hostId)).stream())
                .filter(replica -> DirectoryHosts.list(replica).stream()
                        .anyMatch(entry ->
                                CheckedCounter.isDamaged(entry.resolve("state").resolve(CheckedCounter.TABLE))))
                .toList();
    }

    /** Cuts a host's power. */
    void crash(String hostId) {
        stage.crash(hostId);
        disk(hostId).crash((int) episode.numbers.pick(0, 50, 100));
    }

    Map<Long, FlotillaException> start(String hostId) {
        return stage.start(hostId)
                .groups()
                .startAll(group -> group == Placement.METADATA_GROUP ? null : episode.machines.apply(hostId));
    }

    boolean votes(String hostId) {
        return host(hostId).info().groups().stream()
                .anyMatch(info -> info.groupId() == GROUP
                        && (info.replicaRole() == ReplicaRole.LEADER || info.replicaRole() == ReplicaRole.FOLLOWER)
                        && info.membership().voters().containsKey(info.replicaId())
                        && !info.membership().isChanging());
    }

    List<String> voters() {
        return stage.hosts().keySet().stream().filter(this::votes).toList();
    }

    String leader() {
        return host("h1").info(GROUP).leader().hostId();
    }

    boolean reports(String hostId, ProblemKind kind) {
        return host(hostId).health().has(kind);
    }

    /** Whether a problem quotes this, such as a path or the message of an exception. */
    boolean reports(String hostId, String cause) {
        return host(hostId).status().contains(cause);
    }

    void writeFor(long ms) {
        long endMs = stage.nowMs() + ms;
        within(() -> stage.nowMs() >= endMs, "time stands still");
    }

    /** Writes until the condition holds. */
    void within(BooleanSupplier condition, String violation) {
        long deadlineMs = stage.nowMs() + STEP_MS;
        while (!condition.getAsBoolean()) {
            require(stage.nowMs() < deadlineMs, violation);
            write(8);
            stage.runFor(500);
        }
    }

    void require(boolean holds, String violation) {
        episode.require(holds, () -> violation + episode.describeHosts());
    }

    @Override
    public void close() {
        episode.close();
    }
}
