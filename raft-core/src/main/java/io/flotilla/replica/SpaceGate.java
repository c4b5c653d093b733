package io.flotilla.replica;

import io.flotilla.FlotillaException;
import io.flotilla.model.Membership;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.model.internal.SessionEntry;
import io.flotilla.raft.RaftNode;
import io.flotilla.request.Proposal;
import io.flotilla.snapshot.DiskReports;
import io.flotilla.snapshot.DiskReports.Report;
import io.flotilla.statemachine.ReserveUse;
import io.flotilla.statemachine.managed.ManagedStorage;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Keeps commands out of a leader's log that would fill the state disks of its quorum. A committed command must be
 * applied, so a refusal is the only way to keep the group running. It affects only what enters the log.
 *
 * <p>Disks of one size never fill at quite the same time. So once a quorum is near its reserve, the fullest voter
 * counts too. It would otherwise {@linkplain SpacePause pause} before the deletions that free the other disks.
 *
 * <p>A leader subtracts from a reported free space what it has admitted since the last two reports, once for each host
 * that reports. So a burst can be refused shortly before the reserve.
 */
final class SpaceGate {
    /** The approximate disk overhead of a command, beyond its payload. */
    private static final int OVERHEAD_BYTES = 64;

    /** A disk with fewer reserves than this free is near its reserve. */
    private static final int NEAR_RESERVES = 3;

    private final RaftNode leader;
    private final DiskReports reports;
    private final Membership members;
    private final long bytes;
    private final long unappliedBytes;

    private SpaceGate(RaftNode leader, DiskReports reports, long bytes, long unappliedBytes) {
        this.leader = leader;
        this.reports = reports;
        this.members = leader.membership();
        this.bytes = bytes;
        this.unappliedBytes = unappliedBytes;
    }

    /**
     * Returns null if the leader may append the proposal, which then counts against the voters' disks.
     *
     * @param unappliedBytes of the proposals that the leader has appended and not applied
     */
    static @Nullable FlotillaException admit(
            RaftNode leader, ReplicaHandle handle, Proposal proposal, DiskReports reports, long unappliedBytes) {
        ManagedStorage machine = handle.machine().storage();
        if (machine == null) {
            return null;
        }
        SpaceGate gate = new SpaceGate(
                leader, reports, proposal.entriesLength() + (long) proposal.count() * OVERHEAD_BYTES, unappliedBytes);
        if (!gate.hasRoom(ReserveUse.NONE)) {
            ReserveUse use = reserveUse(proposal, machine);
            if (!gate.hasRoom(use)) {
                return gate.refusal(handle.key().groupId(), use);
            }
        }
        gate.count();
        return null;
    }

    /** Counts the bytes by which preparing has enlarged admitted proposals. */
    static void countPrepared(RaftNode leader, DiskReports reports, long bytes) {
        new SpaceGate(leader, reports, bytes, 0).count();
    }

    private static ReserveUse reserveUse(Proposal proposal, ManagedStorage machine) {
        byte[] payload = proposal.payload();
        if (proposal.run() != null) {
            return ReserveUse.NONE; // it is split, and each command is judged alone
        }
        if (proposal.kind() == EntryKind.TIMER) {
            return ReserveUse.HALF; // a timer that repeats can add data without end
        }
        if (proposal.kind() == EntryKind.SESSION && proposal.sessionOperation() != SessionEntry.COMMAND) {
            return ReserveUse.MOST; // the commands that may use the reserve need their session
        }
        ReserveUse own = machine.reserveUse(
                ByteBuffer.wrap(payload, payload.length - proposal.commandLength(), proposal.commandLength())
                        .slice()
                        .asReadOnlyBuffer());
        return own == ReserveUse.NONE && proposal.usesReserve() ? ReserveUse.HALF : own;
    }

    /** Without any full voter, a missing quorum is not this gate's concern. */
    private boolean hasRoom(ReserveUse use) {
        List<Long> full = fullVoters(use);
        return full.isEmpty() || (leader.serving().hasQuorumWithout(full) && !protectsMinority(use));
    }

    private List<Long> fullVoters(ReserveUse use) {
        return voters(report -> leftBytes(report) < report.keptBytes(use));
    }

    /**
     * A minority may use half of the free space that a quorum must keep. A voter that has paused or stopped gains
     * nothing from a refusal. An open reserve is for deletes, without which no disk would get free space.
     */
    private boolean protectsMinority(ReserveUse use) {
        List<Long> nearlyPaused = voters(report ->
                leftBytes(report) < report.keptBytes(use) / 2 && !report.isBelowFloor() && !report.isReserveOpen());
        return nearlyPaused.stream().anyMatch(leader.serving()::takesEntries)
                && !leader.serving()
                        .hasQuorumWithout(voters(report -> report.freeBytes() < NEAR_RESERVES * report.reserveBytes()));
    }

    private List<Long> voters(Predicate<Report> condition) {
        List<Long> found = new ArrayList<>(0);
        members.voters().forEach((id, host) -> {
            Report report = reports.of(host);
            if (report != null && condition.test(report)) {
                found.add(id);
            }
        });
        return found;
    }

    private long leftBytes(Report report) {
        return report.freeBytes() - pendingBytes(report);
    }

    /** The unapplied proposals are among the unmeasured ones, unless the state machine is stalled. */
    private long pendingBytes(Report report) {
        return bytes + Math.max(reports.unmeasuredBytes(report), unappliedBytes);
    }

    private void count() {
        for (String host : members.voters().values()) {
            Report report = reports.of(host);
            if (report != null) {
                report.onAdmitted(bytes);
            }
        }
    }

    private FlotillaException refusal(long groupId, ReserveUse use) {
        String disks = fullVoters(use).stream()
                .map(id -> describe(Objects.requireNonNull(members.voters().get(id)), use))
                .collect(Collectors.joining("; "));
        String cause = leader.serving().hasQuorumWithout(fullVoters(use))
                ? "its state disks are nearly full, and not every voter has space on its state disk: "
                : "no quorum of its reachable voters has space on its state disk: ";
        return new FlotillaException.Busy("group " + groupId + " refuses commands, because " + cause + disks
                + ". Commands resume when there is space; to delete data, run flotilla open-reserve,"
                + " or call NodeHost.openReserve");
    }

    private String describe(String host, ReserveUse use) {
        Report report = reports.of(host);
        return report == null
                ? "host " + host + " was nearly full"
                : "host " + host + " has " + report.freeBytes() + " bytes free, expects " + pendingBytes(report)
                        + " more, and keeps " + report.keptBytes(use);
    }
}
