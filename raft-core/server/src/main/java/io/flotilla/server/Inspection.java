package io.flotilla.server;

import io.flotilla.FlotillaException;
import io.flotilla.RepairPlan;
import io.flotilla.StoppedHost;
import io.flotilla.model.Member;
import io.flotilla.model.Membership;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Describes the directory of a stopped server, as the input of a {@link RecoveryPlan}. {@code flotilla inspect --json}
 * prints it. Immutable.
 *
 * @param format 1
 * @param deployment the name of the deployment
 * @param cluster the text of its {@code ClusterId}; empty if it has none
 * @param lastRanAs the id under which it last ran, which differs while it has a plan and has not started
 * @param server the server's id
 * @param store the incarnation of its log store
 * @param disabled whether a peer has found it rolled back, so that its replicas cannot run
 * @param replicas its stored replicas, sorted by group id
 * @param checksum a digest of the other fields
 * @since 0.8
 */
public record Inspection(
        int format,
        String deployment,
        String cluster,
        String lastRanAs,
        String server,
        long store,
        boolean disabled,
        List<Replica> replicas,
        String checksum) {
    private static final int FORMAT = 1;
    /** Enough for 100,000 replicas. */
    private static final int MAX_BYTES = 128 << 20;

    /**
     * One stored replica.
     *
     * @param group the group id
     * @param lastTerm the term of its last log entry
     * @param lastIndex the index of that entry
     * @param commitIndex the last entry that it knows to be committed
     * @param members the servers in its newest membership
     * @param problem the damage that its verification has found; empty for none
     * @param replicaId its id within the group
     * @param uid as {@link io.flotilla.Groups#uid}
     * @param history as {@link RepairPlan#history}
     * @param quorums the voters of that membership; two lists during joint consensus
     * @param witness whether it votes without keeping the state
     * @param superseded whether an unfinished recovery keeps it stopped
     * @param obstacle why its group cannot continue from it alone; empty if it can
     */
    public record Replica(
            long group,
            long lastTerm,
            long lastIndex,
            long commitIndex,
            List<String> members,
            String problem,
            long replicaId,
            long uid,
            long history,
            List<List<Voter>> quorums,
            boolean witness,
            boolean superseded,
            String obstacle) {
        public Replica {
            members = List.copyOf(members);
            quorums = quorums.stream().map(List::copyOf).toList();
        }
    }

    /**
     * A member that votes.
     *
     * @param replicaId its id within the group
     * @param server the id of its server
     * @param store the incarnation of its log store; 0 if the membership does not name it
     */
    public record Voter(long replicaId, String server, long store) {}

    public Inspection {
        replicas = List.copyOf(replicas);
    }

    /**
     * Reads a file of {@code flotilla inspect --json}. Blocks.
     *
     * @throws FlotillaException.InvalidRequest if it cannot be read, or is truncated, edited or of another format
     */
    public static Inspection read(Path file) {
        String problem;
        try {
            Inspection found = Json.decode(TextFile.read(file, MAX_BYTES), Inspection.class);
            if (found.isIntact()) {
                return found;
            }
            problem = found.format == FORMAT ? "it does not match its checksum" : "another release has written it";
        } catch (IOException e) {
            problem = "it cannot be read: " + e;
        } catch (FlotillaException e) {
            problem = "it is truncated, or has other contents";
        }
        throw new FlotillaException.InvalidRequest(Json.printable(file + " does not describe a server: " + problem
                + "; write it again with flotilla inspect --json, and copy it unchanged"));
    }

    /** Reads and verifies every replica. */
    static Inspection of(StoppedHost host, ServerSettings settings, @Nullable ServerRecord record) {
        List<Replica> replicas = host.plans().stream()
                .map(log -> describe(host, log, record != null && record.isSuperseded(log.groupId(), log.replicaId())))
                .toList();
        String cluster = record == null ? "" : Objects.requireNonNullElse(record.cluster(), "");
        String lastRanAs = Optional.ofNullable(record)
                .map(ServerRecord::recovery)
                .map(ServerRecord.Recovery::lastRanAs)
                .orElse(cluster);
        return new Inspection(
                        FORMAT,
                        settings.deployment(),
                        cluster,
                        lastRanAs,
                        settings.id(),
                        host.storeIncarnation(),
                        host.isDisabled(),
                        replicas,
                        "")
                .sealed();
    }

    boolean isIntact() {
        return format == FORMAT && sealed().checksum.equals(checksum);
    }

    /** Returns a copy with the right checksum. */
    Inspection sealed() {
        return withChecksum(digestOf(withChecksum("")));
    }

    /** 16 hexadecimal digits. */
    static String digestOf(Object value) {
        return HexFormat.of().formatHex(Backup.newDigest().digest(Json.encode(value)), 0, Long.BYTES);
    }

    private Inspection withChecksum(String value) {
        return new Inspection(format, deployment, cluster, lastRanAs, server, store, disabled, replicas, value);
    }

    private static Replica describe(StoppedHost host, RepairPlan log, boolean superseded) {
        String problem = "";
        try {
            host.verify(log.groupId());
        } catch (FlotillaException.BadDirectory e) {
            problem = String.valueOf(e.getMessage());
        }
        Membership members = log.before();
        Set<Long> voters = new TreeSet<>(members.voters().keySet());
        voters.addAll(members.witnesses().keySet());
        List<List<Voter>> quorums = Stream.of(voters, members.outgoing())
                .filter(ids -> !ids.isEmpty())
                .map(ids -> ids.stream().map(id -> voter(id, members)).toList())
                .toList();
        return new Replica(
                log.groupId(),
                log.lastTerm(),
                log.lastIndex(),
                log.commitIndex(),
                List.copyOf(members.all().values()),
                problem,
                log.replicaId(),
                host.groupUid(log.groupId()),
                log.history(),
                quorums,
                members.isWitness(log.replicaId()),
                superseded,
                host.failure(log.groupId())
                        .map(reason -> "the replica has failed: " + reason)
                        .orElse(LocalRecovery.isAlone(log) ? "" : Objects.requireNonNullElse(log.obstacle(), "")));
    }

    private static Voter voter(long replicaId, Membership members) {
        Member member = Objects.requireNonNull(members.members().get(replicaId));
        return new Voter(replicaId, member.hostId(), member.storeIncarnation());
    }
}
