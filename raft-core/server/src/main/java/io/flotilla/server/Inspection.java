package io.flotilla.server;

import io.flotilla.ClusterId;
import io.flotilla.FlotillaException;
import io.flotilla.GroupState;
import io.flotilla.LogOutline;
import io.flotilla.RepairPlan;
import io.flotilla.StoppedHost;
import io.flotilla.host.offline.PeerProbe;
import io.flotilla.model.Member;
import io.flotilla.model.Membership;
import io.flotilla.placement.Placement;
import io.flotilla.server.settings.TextFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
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
 * @param disabled whether a peer has found it rolled back, so that its replicas run only under a new plan
 * @param replicas its stored replicas, sorted by group id
 * @param checksum a digest of the other fields
 * @param laterCluster the later generation of its cluster that it has met, and because of which it serves nothing;
 *     empty for none. This and the next four are null or absent in a file of release 0.8
 * @param servers the servers of the last configuration that it has known
 * @param groups the groups that its replica of the metadata group lists, also if their creation is unfinished; also
 *     null or absent if it has no intact one
 * @param destroyed the groups that this replica lists as destroyed; null or absent if {@code groups} is
 * @param contents what the groups held, as far as the server has known it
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
        String checksum,
        @Nullable String laterCluster,
        @Nullable List<String> servers,
        @Nullable List<Long> groups,
        @Nullable List<Long> destroyed,
        @Nullable List<Contents> contents) {
    private static final int FORMAT = 1;
    /** Enough for 100,000 replicas. */
    private static final int MAX_BYTES = 256 << 20;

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
     * @param obstacle why its group cannot continue from it alone, or only as a last resort; otherwise empty
     * @param canRun false if it is quarantined, or its state failed to open at its last start; null or absent in a file
     *     of release 0.8
     * @param outline the terms and the last command of its log; null or absent there too, and if the log is damaged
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
            String obstacle,
            @Nullable Boolean canRun,
            @Nullable LogOutline outline) {
        /** Creates an instance with the fields of release 0.8. */
        public Replica(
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
            this(
                    group,
                    lastTerm,
                    lastIndex,
                    commitIndex,
                    members,
                    problem,
                    replicaId,
                    uid,
                    history,
                    quorums,
                    witness,
                    superseded,
                    obstacle,
                    null,
                    null);
        }

        private Replica withoutAdditions() {
            return new Replica(
                    group,
                    lastTerm,
                    lastIndex,
                    commitIndex,
                    members,
                    problem,
                    replicaId,
                    uid,
                    history,
                    quorums,
                    witness,
                    superseded,
                    obstacle);
        }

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

    /**
     * A description of one group's data.
     *
     * @param group the group id
     * @param text such as the hashes of a shard's keys; empty if it is unknown
     */
    public record Contents(long group, String text) {}

    public Inspection {
        replicas = List.copyOf(replicas);
        servers = servers == null ? null : List.copyOf(servers);
        groups = groups == null ? null : List.copyOf(groups);
        destroyed = destroyed == null ? null : List.copyOf(destroyed);
        contents = contents == null ? null : List.copyOf(contents);
    }

    /** Creates an instance with the fields of release 0.8. */
    public Inspection(
            int format,
            String deployment,
            String cluster,
            String lastRanAs,
            String server,
            long store,
            boolean disabled,
            List<Replica> replicas,
            String checksum) {
        this(
                format,
                deployment,
                cluster,
                lastRanAs,
                server,
                store,
                disabled,
                replicas,
                checksum,
                null,
                null,
                null,
                null,
                null);
    }

    /**
     * Reads a file of {@code flotilla inspect --json}. Lines before and after the JSON are skipped, because a terminal
     * adds the tool's other output. Blocks.
     *
     * @throws FlotillaException.InvalidRequest if it cannot be read, or is truncated, edited or of another format
     */
    public static Inspection read(Path file) {
        String problem;
        try {
            Inspection found = Json.decode(jsonIn(TextFile.read(file, MAX_BYTES)), Inspection.class);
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

    /** The lines from the first that opens an object to the last that only closes one, or else to the end. */
    private static String jsonIn(String text) {
        Matcher start = Pattern.compile("(?m)^\\{").matcher(text);
        int from = start.find() ? start.start() : 0;
        int end = text.lastIndexOf("\n}");
        return text.substring(from, end < from ? text.length() : end + 2);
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
        boolean listsGroups =
                replicas.stream().anyMatch(each -> each.group == Placement.METADATA_GROUP && each.problem.isEmpty());
        Map<Long, GroupState> registry = listsGroups ? host.parts().logs().registeredGroups() : null;
        List<Contents> contents = new ArrayList<>();
        if (record != null && record.contents() != null) {
            record.contents().forEach((group, text) -> contents.add(new Contents(group, text)));
        }
        return new Inspection(
                        FORMAT,
                        settings.deployment(),
                        cluster,
                        lastRanAs,
                        settings.id(),
                        host.parts().records().storeIncarnation(),
                        host.parts().records().isDisabled(),
                        replicas,
                        "",
                        record == null ? "" : Objects.requireNonNullElse(record.laterCluster(), ""),
                        List.copyOf(PeerProbe.placedHosts(host.parts().host()).keySet()),
                        idsOf(registry, state -> state != GroupState.DESTROYED),
                        idsOf(registry, state -> state == GroupState.DESTROYED),
                        contents)
                .sealed();
    }

    private static @Nullable List<Long> idsOf(@Nullable Map<Long, GroupState> registry, Predicate<GroupState> wanted) {
        return registry == null
                ? null
                : registry.entrySet().stream()
                        .filter(each -> wanted.test(each.getValue()))
                        .map(Map.Entry::getKey)
                        .toList();
    }

    /** Whether both inspections describe the same logs of the same server, whichever release has written them. */
    boolean hasSameLogs(Inspection other) {
        return logsOnly().equals(other.logsOnly());
    }

    private Inspection logsOnly() {
        List<Replica> logs = replicas.stream().map(Replica::withoutAdditions).toList();
        return new Inspection(format, deployment, cluster, lastRanAs, server, store, disabled, logs, "");
    }

    /** The latest generation that the server belongs to or has seen in a handshake. Requires a cluster id. */
    ClusterId latestCluster() {
        return ClusterId.parse(laterCluster == null || laterCluster.isEmpty() ? cluster : laterCluster);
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
        return new Inspection(
                format,
                deployment,
                cluster,
                lastRanAs,
                server,
                store,
                disabled,
                replicas,
                value,
                laterCluster,
                servers,
                groups,
                destroyed,
                contents);
    }

    private static Replica describe(StoppedHost host, RepairPlan log, boolean superseded) {
        String problem = "";
        LogOutline outline = null;
        try {
            host.verify(log.groupId());
            outline = host.parts().logs().outline(log.groupId());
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
                host.parts().records().groupUid(log.groupId()),
                log.history(),
                quorums,
                members.isWitness(log.replicaId()),
                superseded,
                host.failure(log.groupId())
                        .map(reason -> "the replica has failed: " + reason)
                        .or(() -> Optional.ofNullable(LocalRecovery.isAlone(log) ? null : log.obstacle()))
                        .or(() -> host.parts().records().difference(log.groupId()))
                        .orElse(""),
                host.parts().records().canRun(log.groupId()),
                outline);
    }

    private static Voter voter(long replicaId, Membership members) {
        Member member = Objects.requireNonNull(members.members().get(replicaId));
        return new Voter(replicaId, member.hostId(), member.storeIncarnation());
    }
}
