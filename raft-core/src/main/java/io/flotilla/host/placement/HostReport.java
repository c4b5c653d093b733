package io.flotilla.host.placement;

import io.flotilla.GroupInfo;
import io.flotilla.ReplicaRole;
import io.flotilla.engine.identity.PeerIncarnations;
import io.flotilla.host.monitor.HostStatus;
import io.flotilla.model.GroupFeatures;
import io.flotilla.model.Member;
import io.flotilla.model.MemberRole;
import io.flotilla.model.internal.KnownStores;
import io.flotilla.placement.ClusterView;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.replica.ReplicaStatus;
import io.flotilla.replica.ServingState;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * What one host reports about its replicas. The report is fetched in pages. A page has the {@link #acceptsLeaders}
 * flag, then rows that each start with the byte 1, or 2 for a group with {@link GroupFeatures#RUNS}, then the byte 0,
 * and a flag for whether more pages follow. The last page ends with the host's problems. Then come the host's
 * application version and the highest that one of its groups requires, unless both are 0 and nothing follows. The flags
 * {@link #slow} and {@link #lowSpace} and the {@link #damagedGroups} follow, as far as one of them is set.
 */
final class HostReport {
    /** These two limits keep the problem list of a page below 400 KiB. */
    private static final int MAX_PROBLEMS = 256;

    private static final int MAX_PROBLEM_CHARS = 200;
    private static final int MAX_DAMAGED_GROUPS = 16_384;
    /** Release 0.13 takes any byte but 0 for the start of a row. */
    private static final int ROW_WITH_RUNS = 2;

    /** A member, as the reporting replica sees it. */
    record Peer(long replicaId, String hostId, MemberRole role, MemberRole target, boolean lost) {}

    record Row(
            long replicaId,
            ReplicaRole state,
            long term,
            long membershipIndex,
            long commitIndex,
            long appliedIndex,
            List<Peer> members,
            boolean hasRuns) {}

    /** The host's replicas, by group id. */
    final TreeMap<Long, Row> rows = new TreeMap<>();

    boolean acceptsLeaders;
    /** Also announced every second, but the driver forgets that when the host reconnects. */
    boolean slow;

    /** Whether the state's disk has less free space than its reserve. */
    boolean lowSpace;

    /** The groups whose replica has a damaged state. */
    final Set<Long> damagedGroups = new TreeSet<>();

    int applicationVersion;
    /** The highest application version that a group on the host requires. */
    int requiredVersion;

    final List<Long> stoppedGroups = new ArrayList<>();
    /** By group id: why a leader here cannot take the snapshot that a new member may need. */
    final Map<Long, String> snapshotProblems = new TreeMap<>();
    /** The problem of a store that blocks all replicas of the host; empty if there is none. */
    String storeProblem = "";

    /**
     * By group id: the problem of the host's replica. The text is empty while the replica's state machine is still
     * being opened.
     */
    private final Map<Long, String> problems = new TreeMap<>();
    /** Whether {@link #problems} is complete. If so, an unreported replica is certainly not starting. */
    private boolean listsAllProblems;

    /** Encodes the replicas from {@code firstGroup} on, as many as fit a page. */
    static byte[] encodePage(PlacementContext host, long firstGroup, int pageBytes) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        KnownStores stores = host.network().incarnations().stores();
        try (DataOutputStream out = new DataOutputStream(bytes)) {
            out.writeBoolean(host.health().acceptsLeaders());
            ReplicaHandle handle = host.replicas().next(firstGroup, true);
            while (handle != null && out.size() < pageBytes) {
                if (!handle.isRemoved()) {
                    out.writeByte(handle.membership().features().supports(GroupFeatures.RUNS) ? ROW_WITH_RUNS : 1);
                    writeRow(out, handle.info(), host.network().incarnations(), stores);
                }
                handle = host.replicas().next(handle.config().groupId(), false);
            }
            out.writeBoolean(false);
            out.writeBoolean(handle != null);
            if (handle == null) {
                Collection<ReplicaHandle> replicas = host.replicas().all();
                writeProblems(out, host, replicas);
                writeTrailer(out, host, replicas);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.toByteArray();
    }

    private static void writeProblems(DataOutputStream out, PlacementContext host, Collection<ReplicaHandle> replicas)
            throws IOException {
        out.writeUTF(storeProblemOf(host));
        List<Long> stopped = host.groups().stoppedGroupIds(ClusterView.Host.MAX_STOPPED_GROUPS);
        out.writeInt(stopped.size());
        for (long groupId : stopped) {
            out.writeLong(groupId);
        }
        Map<Long, String> problems = new LinkedHashMap<>();
        Map<Long, String> leaderProblems = new TreeMap<>();
        host.lifecycle().slots.openingGroups().forEach(group -> problems.put(group, ""));
        problems.putAll(host.lifecycle().failures().joinFailures());
        problems.putAll(host.lifecycle().failures().openFailures());
        for (ReplicaHandle handle : replicas) {
            ReplicaStatus status = handle.status();
            // A joining replica that has received only old entries is not in its own membership yet.
            boolean learner = status.role() == ReplicaRole.LEARNER
                    || (status.role() == ReplicaRole.FOLLOWER
                            && !status.membership().contains(handle.config().replicaId()));
            String snapshotFailure = handle.snapshotFailure();
            if (status.hasFailed() || handle.isStuck() || handle.awaitsUpgrade() || (learner && !status.isReady())) {
                problems.put(handle.config().groupId(), handle.statusText());
            } else if (handle.serving() != ServingState.SERVING
                    && status.role() == ReplicaRole.FOLLOWER
                    && status.membership().voters().containsKey(handle.config().replicaId())
                    && status.isReady()
                    && !status.membership().isChanging()) {
                // During a move, a problem would count as an obstacle, although the replica makes progress.
                problems.put(handle.config().groupId(), "the state machine is behind");
            } else if (learner && handle.isDamaged()) {
                problems.put(handle.config().groupId(), "the state is damaged");
            } else if (snapshotFailure != null && learner) {
                problems.put(handle.config().groupId(), snapshotFailure);
            } else if (snapshotFailure != null
                    && status.role() == ReplicaRole.LEADER
                    && status.membership().isChanging()) {
                leaderProblems.put(handle.config().groupId(), snapshotFailure);
            }
        }
        boolean backlog = host.threads().openings.queuedCount() > 0
                && !host.lifecycle().failures().handlesInvitations();
        out.writeBoolean(problems.size() <= MAX_PROBLEMS && !backlog);
        write(out, problems);
        write(out, leaderProblems);
    }

    private static String storeProblemOf(PlacementContext host) {
        if (host.health().isStoreFull()) {
            return "the disk is full";
        } else if (host.health().pendingWriteAgeMs() >= HostStatus.SLOW_COMMIT_MS) {
            return "the log store has stalled";
        }
        return host.lifecycle().directories.sharedStores().stream().anyMatch(store -> store.refusal() != null)
                ? "the shared store has failed; see the host's health"
                : "";
    }

    private static void writeTrailer(DataOutputStream out, PlacementContext host, Collection<ReplicaHandle> replicas)
            throws IOException {
        int required = replicas.stream()
                .filter(handle -> !handle.isRemoved())
                .mapToInt(handle -> handle.membership().features().applicationVersion())
                .max()
                .orElse(0);
        int own = host.network().applicationVersion();
        boolean slow = host.network()
                .incarnations()
                .loads()
                .isSlow(host.network().hostId(), host.network().clock().nanoTime());
        boolean lowSpace = host.snapshots().space().isStateDiskLow();
        List<ReplicaHandle> damaged = replicas.stream()
                .filter(handle -> handle.isDamaged() && !handle.isRemoved())
                .limit(MAX_DAMAGED_GROUPS)
                .toList();
        boolean hasStateProblem = lowSpace || !damaged.isEmpty();
        if (own > 0 || required > 0 || slow || hasStateProblem) {
            out.writeInt(own);
            out.writeInt(required);
        }
        if (slow || hasStateProblem) {
            out.writeBoolean(slow);
        }
        if (hasStateProblem) {
            out.writeBoolean(lowSpace);
            out.writeInt(damaged.size());
            for (ReplicaHandle handle : damaged) {
                out.writeLong(handle.config().groupId());
            }
        }
    }

    private static void write(DataOutputStream out, Map<Long, String> problems) throws IOException {
        out.writeInt(Math.min(problems.size(), MAX_PROBLEMS));
        for (Map.Entry<Long, String> problem :
                problems.entrySet().stream().limit(MAX_PROBLEMS).toList()) {
            out.writeLong(problem.getKey());
            out.writeUTF(problem.getValue()
                    .substring(0, Math.min(MAX_PROBLEM_CHARS, problem.getValue().length())));
        }
    }

    private void readProblems(DataInputStream in) throws IOException {
        storeProblem = in.readUTF();
        for (int left = in.readInt(); left > 0; left--) {
            stoppedGroups.add(in.readLong());
        }
        listsAllProblems = in.readBoolean();
        read(in, problems);
        read(in, snapshotProblems);
    }

    private static void read(DataInputStream in, Map<Long, String> problems) throws IOException {
        for (int left = in.readInt(); left > 0; left--) {
            problems.put(in.readLong(), in.readUTF());
        }
    }

    /** Whether the host's stores and disks can take a new replica. */
    boolean hasRoom() {
        return storeProblem.isEmpty() && !lowSpace;
    }

    /** Why this host's member of a group makes no progress; empty if no reason is known. */
    String problem(long groupId, boolean running) {
        String reported = storeProblem.isEmpty() ? problems.get(groupId) : storeProblem;
        if (reported != null) {
            return reported;
        }
        return running || !listsAllProblems
                ? ""
                : "the replica is not running: it is stopped, the resolver declines it, or its leader cannot reach the host";
    }

    private static void writeRow(DataOutputStream out, GroupInfo info, PeerIncarnations peers, KnownStores known)
            throws IOException {
        KnownStores stores = peers.initialStores().applyTo(known, info.groupId());
        out.writeLong(info.groupId());
        out.writeLong(info.replicaId());
        out.writeUTF(info.replicaRole().name());
        out.writeLong(info.leader().term());
        out.writeLong(info.membershipIndex());
        out.writeLong(info.commitIndex());
        out.writeLong(info.appliedIndex());
        out.writeByte(info.membership().members().size());
        for (Map.Entry<Long, Member> entry : info.membership().members().entrySet()) {
            Member member = entry.getValue();
            out.writeLong(entry.getKey());
            out.writeUTF(member.hostId());
            out.writeUTF(member.role().name());
            out.writeUTF(member.target().name());
            out.writeBoolean(stores.isLost(member) && peers.knowsStoreOf(info.groupId(), info.membership(), member));
        }
    }

    /** Adds the rows of a page, and returns whether another page follows. */
    boolean addPage(byte[] page) {
        int before = rows.size();
        try (DataInputStream in = new DataInputStream(new ByteArrayInputStream(page))) {
            acceptsLeaders = in.readBoolean();
            for (int start = in.readByte(); start != 0; start = in.readByte()) {
                List<Peer> members = new ArrayList<>();
                rows.put(
                        in.readLong(),
                        new Row(
                                in.readLong(),
                                ReplicaRole.valueOf(in.readUTF()),
                                in.readLong(),
                                in.readLong(),
                                in.readLong(),
                                in.readLong(),
                                members,
                                start == ROW_WITH_RUNS));
                for (int left = in.readByte(); left > 0; left--) {
                    members.add(new Peer(
                            in.readLong(),
                            in.readUTF().intern(),
                            MemberRole.valueOf(in.readUTF()),
                            MemberRole.valueOf(in.readUTF()),
                            in.readBoolean()));
                }
            }
            boolean more = in.readBoolean();
            if (in.available() > 0) {
                readProblems(in);
            }
            if (in.available() > 0) {
                applicationVersion = in.readInt();
                requiredVersion = in.readInt();
            }
            if (in.available() > 0) {
                slow = in.readBoolean();
            }
            if (in.available() > 0) {
                lowSpace = in.readBoolean();
                for (int left = in.readInt(); left > 0; left--) {
                    damagedGroups.add(in.readLong());
                }
            }
            return more && rows.size() > before;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
