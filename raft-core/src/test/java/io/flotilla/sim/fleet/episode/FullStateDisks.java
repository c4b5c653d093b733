package io.flotilla.sim.fleet.episode;

import static io.flotilla.sim.fleet.episode.StateHosts.GROUP;
import static io.flotilla.sim.fleet.episode.StateHosts.MEMBERS;
import static io.flotilla.sim.fleet.episode.StateHosts.TABLE_BYTES;

import io.flotilla.GroupInfo;
import io.flotilla.ProblemKind;
import io.flotilla.statemachine.StorageFullException;
import io.flotilla.statemachine.testkit.fs.CrashFileSystem;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;

/**
 * Another program fills the state disk of one voter, under load. No write may fail, and the replica must return without
 * an operator once the disk has room.
 */
final class FullStateDisks {
    enum Kind {
        /** The host sees it in time. */
        DISK_IS_NEARLY_FULL,
        /** The disk refuses writes, although it reports free space. */
        WRITE_FAILS,
        HOST_STARTS_ON_A_FULL_DISK
    }

    private static final int RESERVE = 800_000;

    private final StateHosts hosts;
    private final Episode episode;
    private final String victim;
    private final CrashFileSystem disk;

    private FullStateDisks(StateHosts hosts) {
        this.hosts = hosts;
        this.episode = hosts.episode;
        this.victim = MEMBERS.get((int) episode.numbers.below(MEMBERS.size()));
        this.disk = hosts.disk(victim);
    }

    static void run(long seed, Kind kind) {
        try (StateHosts hosts = new StateHosts(seed, Duration.ZERO)) {
            FullStateDisks faults = new FullStateDisks(hosts);
            faults.prepare();
            for (int round = 0; round < 2; round++) {
                switch (kind) {
                    case DISK_IS_NEARLY_FULL -> faults.pause();
                    case WRITE_FAILS -> faults.failWrites();
                    case HOST_STARTS_ON_A_FULL_DISK -> faults.startOnAFullDisk();
                }
                faults.requireReturn();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void prepare() {
        disk.setCapacity(10L * RESERVE);
        hosts.counters = () -> new CheckedCounter(TABLE_BYTES) {
            @Override
            public void sync() throws Exception {
                try {
                    super.sync();
                } catch (IOException e) {
                    throw new IOException("this instance is unusable", new StorageFullException("full", e));
                }
            }
        };
        hosts.crash(victim);
        episode.open(victim);
        hosts.within(this::isWell, "the victim does not start");
        if (episode.numbers.chance(50)) {
            episode.await(hosts.host(victim).transferLeadership(GROUP, victim, Episode.TIMEOUT));
        }
    }

    private void leave(int freeBytes) throws IOException {
        Files.write(disk.getPath("/other"), new byte[(int) (10L * RESERVE - freeBytes - disk.usedBytes())]);
    }

    private void pause() throws IOException {
        leave(RESERVE / 20);
        hosts.within(() -> hosts.reports(victim, ProblemKind.PAUSED_FOR_SPACE), "the replica does not pause");
        hosts.writeFor(3_000);
        GroupInfo paused = info();
        long written = disk.writtenBytes();
        hosts.writeFor(episode.numbers.pick(5_000, 60_000));
        hosts.require(info().lastIndex() == paused.lastIndex(), "the log of a paused replica grows");
        if (episode.numbers.chance(70)) {
            loseAnotherVoter();
        }
        hosts.require(disk.writtenBytes() == written, "a paused replica writes to its disk");
    }

    /** The paused replica must vote and store entries, so that the third voter serves reads. */
    private void loseAnotherVoter() {
        List<String> others = MEMBERS.stream().filter(id -> !id.equals(victim)).toList();
        int lost = (int) episode.numbers.below(2);
        hosts.crash(others.get(lost));
        hosts.stage.runFor(20_000);
        hosts.require(hosts.scan(others.get(1 - lost)), "the group serves no reads");
        episode.open(others.get(lost));
        hosts.stage.runFor(10_000);
    }

    private void failWrites() {
        disk.fillAfter(0);
        hosts.within(
                () -> hosts.reports(victim, ProblemKind.QUARANTINED) || hosts.reports(victim, "No space"),
                "the failure is not reported");
        hosts.writeFor(episode.numbers.pick(0, 5_000, 100_000));
    }

    private void startOnAFullDisk() throws IOException {
        hosts.crash(victim);
        leave(0);
        hosts.require(hosts.start(victim).containsKey(GROUP), "the replica opens on a full disk");
        hosts.writeFor(episode.numbers.pick(3_000, 60_000));
    }

    private void requireReturn() throws IOException {
        disk.freeSpace();
        Files.deleteIfExists(disk.getPath("/other"));
        hosts.within(this::isWell, "the replica does not return");
        hosts.require(hosts.scan(victim), "the replica is damaged");
    }

    private boolean isWell() {
        return hosts.votes(victim)
                && info().status().equals("ok")
                && hosts.host(victim).health().ready();
    }

    private GroupInfo info() {
        return hosts.host(victim).info(GROUP);
    }
}
