package io.flotilla.sim.fleet.episode;

import static io.flotilla.sim.fleet.episode.StateHosts.GROUP;
import static io.flotilla.sim.fleet.episode.StateHosts.MEMBERS;
import static io.flotilla.sim.fleet.episode.StateHosts.TABLE_BYTES;

import io.flotilla.FlotillaException;
import io.flotilla.GroupInfo;
import io.flotilla.NodeHost;
import io.flotilla.ProblemKind;
import io.flotilla.ReplicaRole;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.directory.ReplicaDirectory;
import io.flotilla.statemachine.testkit.fs.CrashFileSystem;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;

/** State disks are damaged, foreign or nearly full for as long as the checks take, under load and with placement. */
final class StateDiskFaults {
    enum Kind {
        ONE_DAMAGED_STATE,
        TWO_DAMAGED_STATES,
        ALL_STATES_DAMAGED,
        FOREIGN_STATE_DISK,
        STATE_WITHOUT_ITS_LOG,
        NEARLY_FULL_STATE_DISK,
        FULL_DISK_WITHOUT_A_SPARE
    }

    private static final Duration REPLACE_AFTER = Duration.ofSeconds(15);

    private final StateHosts hosts;
    private final Episode episode;

    private StateDiskFaults(StateHosts hosts) {
        this.hosts = hosts;
        this.episode = hosts.episode;
    }

    static void run(long seed, Kind kind) {
        try (StateHosts hosts = new StateHosts(seed, REPLACE_AFTER)) {
            StateDiskFaults faults = new StateDiskFaults(hosts);
            switch (kind) {
                case ONE_DAMAGED_STATE -> faults.damage(1);
                case TWO_DAMAGED_STATES -> faults.damage(2);
                case ALL_STATES_DAMAGED -> faults.damage(3);
                case FOREIGN_STATE_DISK -> faults.swapDisk();
                case STATE_WITHOUT_ITS_LOG -> faults.loseLog();
                case NEARLY_FULL_STATE_DISK -> faults.moveToFullDisk();
                case FULL_DISK_WITHOUT_A_SPARE -> faults.fillDisk();
            }
            hosts.within(
                    () -> hosts.voters().size() == 3
                            && hosts.damagedDirectories().isEmpty(),
                    "the group does not regain three sound copies");
            hosts.voters().forEach(hostId -> hosts.require(hosts.scan(hostId), hostId + " is damaged"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private String anyMember() {
        return MEMBERS.get((int) episode.numbers.below(MEMBERS.size()));
    }

    private void damage(int count) throws IOException {
        boolean spare = episode.numbers.chance(50);
        if (spare) {
            hosts.addSpare();
        }
        List<String> order = new ArrayList<>(MEMBERS);
        Collections.rotate(order, (int) episode.numbers.below(order.size()));
        List<String> victims = order.subList(0, count);
        for (String hostId : victims) {
            hosts.setDamaged(hostId, true);
        }
        List<Path> damaged = hosts.damagedDirectories();
        hosts.require(damaged.size() == count, "the damage is missing");
        hosts.invariant = () -> {
            hosts.require(damaged.containsAll(hosts.damagedDirectories()), "the damage has spread");
            requireVoters(spare ? 3 : 2);
        };
        // If all are damaged, only one knows it at first, and must not be given up for the others.
        (count == 3 ? victims.subList(0, 1) : victims).forEach(this::discoverDamage);
        if (count == 3) {
            hosts.within(
                    () -> MEMBERS.stream().allMatch(hostId -> hosts.reports(hostId, ProblemKind.DAMAGED)),
                    "the copies are not verified");
            hosts.writeFor(2 * REPLACE_AFTER.toMillis());
            hosts.require(damaged.equals(hosts.damagedDirectories()), "a replica was given up without a sound copy");
            String repaired = anyMember();
            hosts.setDamaged(repaired, false);
            episode.await(hosts.host(repaired).snapshot(GROUP, Episode.TIMEOUT));
        }
        if (episode.numbers.chance(50)) {
            hosts.writeFor(2_000 + episode.numbers.below(25_000));
            String restarted = anyMember();
            hosts.crash(restarted);
            episode.open(restarted);
        }
    }

    private void requireVoters(int least) {
        for (NodeHost host : hosts.stage.hosts().values()) {
            for (GroupInfo info : host.info().groups()) {
                if (info.groupId() == GROUP && info.replicaRole() == ReplicaRole.LEADER) {
                    hosts.require(
                            info.membership().voters().size() >= least, "the group has shrunk to " + info.membership());
                }
            }
        }
    }

    private void discoverDamage(String hostId) {
        NodeHost host = hosts.host(hostId);
        switch ((int) episode.numbers.below(3)) {
            case 0 -> hosts.require(!hosts.scan(hostId), "a read misses the damage");
            case 1 ->
                hosts.require(
                        hosts.failureOf(host.snapshot(GROUP, Episode.TIMEOUT))
                                instanceof FlotillaException.SnapshotFailed,
                        "a snapshot misses the damage");
            default ->
                hosts.within(
                        () -> {
                            hosts.failureOf(host.groups().checkConsistency(GROUP, Episode.TIMEOUT));
                            return hosts.reports(hostId, ProblemKind.DAMAGED);
                        },
                        "a consistency check misses the damage");
        }
        hosts.require(hosts.reports(hostId, ProblemKind.DAMAGED), hostId + " does not report its damage");
    }

    /** The foreign state has the same ids, and an index that fits the log. */
    private void swapDisk() throws IOException {
        String hostId = anyMember();
        ReplicaDirectory directory = hosts.directory(hostId);
        String own = Objects.requireNonNull(directory.owner());
        String field = List.of("deployment=", "host=", "store=").get((int) episode.numbers.below(3));
        hosts.crash(hostId);
        directory.setOwner(own.replace(field, field + "1"));
        long steps = hosts.disk(hostId).steps();
        hosts.require(hosts.start(hostId).containsKey(GROUP), "a foreign state was opened");
        hosts.writeFor(2 * REPLACE_AFTER.toMillis());
        hosts.require(hosts.disk(hostId).steps() == steps, "a foreign disk was written");
        hosts.require(
                hosts.host(hostId)
                        .health()
                        .problemsOf(ProblemKind.START_FAILED)
                        .toString()
                        .contains(directory.path().toString()),
                "a foreign state is not reported");
        if (episode.numbers.chance(50)) {
            hosts.crash(hostId);
            directory.setOwner(own);
            episode.open(hostId);
        } else {
            var unused = hosts.host(hostId).groups().rebuild(GROUP, Episode.TIMEOUT);
            requireKept(hostId, directory);
        }
    }

    private void loseLog() throws IOException {
        String hostId = anyMember();
        ReplicaDirectory directory = hosts.directory(hostId);
        hosts.crash(hostId);
        hosts.stage.wipe(hostId);
        episode.open(hostId);
        requireKept(hostId, directory);
    }

    private void requireKept(String hostId, ReplicaDirectory former) throws IOException {
        hosts.within(() -> hosts.votes(hostId), hostId + " gets no new replica");
        hosts.within(
                () -> hosts.host(hostId)
                        .health()
                        .problemsOf(ProblemKind.UNOWNED_DIRECTORY)
                        .toString()
                        .contains(former.path().toString()),
                "a directory is not reported");
        hosts.require(
                former.hasState() && hosts.host(hostId).info().state().unownedBytes() / TABLE_BYTES == 1,
                "an unowned directory is gone, or has the wrong size");
        former.delete();
        hosts.within(() -> !hosts.reports(hostId, ProblemKind.UNOWNED_DIRECTORY), "a deleted directory is reported");
    }

    /** The replica only lacks space, so it must keep its id, also while it restarts after the disk has got room. */
    private void fillDisk() {
        String hostId = anyMember();
        long replicaId = hosts.host(hostId).info(GROUP).replicaId();
        CrashFileSystem disk = hosts.disk(hostId);
        hosts.counters = () -> new CheckedCounter(TABLE_BYTES) {
            @Override
            public long open(Path directory, StopSignal stop) throws IOException {
                if (Files.getFileStore(directory).getUsableSpace() == 0) {
                    throw new IOException("no room to recover");
                }
                return super.open(directory, stop);
            }
        };
        hosts.crash(hostId);
        disk.setCapacity(disk.usedBytes());
        hosts.require(hosts.start(hostId).containsKey(GROUP), "the replica has opened without space");
        hosts.invariant = () -> requireVoters(3);
        hosts.writeFor(episode.numbers.pick(2, 4) * REPLACE_AFTER.toMillis());
        disk.setCapacity(100L * TABLE_BYTES);
        hosts.within(() -> hosts.votes(hostId), "the replica does not restart");
        hosts.require(hosts.host(hostId).info(GROUP).replicaId() == replicaId, "the replica was replaced");
    }

    /** The disk is too small for the snapshot, or for the snapshot and the reserve. */
    private void moveToFullDisk() {
        CrashFileSystem disk = hosts.disk("h4");
        disk.setCapacity(episode.numbers.pick(TABLE_BYTES / 2, TABLE_BYTES + (64 << 10)));
        hosts.invariant = () -> hosts.require(disk.refusedWrites() == 0, "a transfer has filled the disk");
        hosts.addSpare();
        hosts.configure(config -> config.withHost("h3", new PlacementConfig.Host("", "", true)));
        hosts.within(() -> hosts.reports("h4", ProblemKind.TRANSFER_FAILED), "the lack of space is not reported");
        hosts.writeFor(episode.numbers.pick(5_000, 45_000));
        hosts.require(disk.writtenBytes() < TABLE_BYTES / 4, "a snapshot was accepted without space");
        disk.setCapacity(2L * TABLE_BYTES);
        hosts.within(() -> hosts.votes("h4"), "the move does not finish");
    }
}
