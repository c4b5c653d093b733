package io.flotilla.server;

import io.flotilla.FlotillaException;
import io.flotilla.GroupState;
import io.flotilla.NodeHost;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.server.ServerRecord.Origin;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * The steps that begin a cluster: the metadata group, the configuration, the servers' own group, and the first groups.
 * Each can be repeated by any server, and throws a {@link FlotillaException} that says what it waits for. Owned by the
 * {@link ServerAgent}'s thread, except for {@link #hello}.
 */
final class Bootstrap {
    /** The host call that returns a {@link Hello}. A bare host lacks it. */
    static final String SERVICE = "flotilla.server.hello";

    private static final Duration ASK = Duration.ofSeconds(2);
    private static final Duration CREATE = Duration.ofSeconds(30);
    private static final int GROUPS_AT_ONCE = 256;

    /**
     * What a server tells the others about its start.
     *
     * @param configured whether it knows the configuration of a cluster
     * @param hasGroups whether its directory came with groups, by a restore or from a bare host
     */
    record Hello(
            boolean configured,
            boolean standalone,
            boolean hasGroups,
            String backupId,
            List<String> initialMembers,
            String zone) {}

    private final ServerParts server;
    private final NodeHost host;
    private final ServerRecord record;
    private final int firstGroups;
    /** The last answer of each server. */
    private final Map<String, Hello> known = new TreeMap<>();

    private boolean bootstrapped;

    Bootstrap(ServerParts server, ServerRecord record, int firstGroups) {
        this.server = server;
        this.host = server.host();
        this.record = record;
        this.firstGroups = firstGroups;
    }

    Hello hello() {
        ServerSettings settings = server.settings();
        return new Hello(
                host.placement().cached() != null,
                settings.isStandalone(),
                record.origin() == Origin.RESTORED || record.origin() == Origin.ADOPTED,
                record.backupId(),
                List.copyOf(settings.founders().keySet()),
                settings.zone());
    }

    /** Gets the configuration for a server that has never known one, and creates it if the cluster is new. */
    void obtainConfig() {
        SortedMap<String, String> founders = server.settings().founders();
        Map<String, Hello> answers = ask(server.settings().peers().keySet());
        answers.forEach(this::requireJoinable);
        boolean exists = answers.values().stream().anyMatch(Hello::configured);
        if (!exists && !bootstrapped) {
            requireAgreement(founders.keySet(), answers);
            host.placement().bootstrap(founders.keySet());
            bootstrapped = true;
        }
        if (Await.get(host.placement().read(ASK)) != null) {
            return;
        }
        if (!bootstrapped) {
            throw waiting("the cluster has no configuration");
        }
        Map<String, PlacementConfig.Host> hosts = new TreeMap<>();
        founders.forEach((id, address) -> hosts.put(
                id,
                id.equals(server.id())
                        ? ServerAgent.ownEntry(server)
                        : new PlacementConfig.Host(address, Objects.requireNonNull(known.get(id)).zone, false)));
        int replicas = Math.min(server.settings().replicas(), hosts.size());
        Await.get(host.placement().update(PlacementConfig.ofRegistry(replicas, hosts), ASK));
    }

    /** Creates the servers' own group and the first groups, if that falls to this server. Returns the state then. */
    ServiceState createFirstGroups(PlacementConfig config) {
        List<String> ids = new ArrayList<>(config.hosts().keySet());
        ids.removeIf(id -> !id.equals(server.id())
                && Objects.requireNonNull(config.hosts().get(id)).leaving());
        SortedMap<String, Hello> answers = ask(ids);
        // A bare host would run the application's state machine for the servers' own group.
        List<String> silent = ids.stream().filter(id -> !known.containsKey(id)).toList();
        if (!silent.isEmpty()) {
            throw waiting("hosts " + silent + " have not answered as servers; start or upgrade them");
        }
        // Only a restored server knows the rest of the backup.
        boolean restored = known.values().stream().anyMatch(hello -> !hello.backupId.isEmpty());
        answers.values().removeIf(hello -> restored && hello.backupId.isEmpty());
        if (answers.isEmpty() || !answers.firstKey().equals(server.id())) {
            throw waiting("the first groups are being created");
        }
        boolean hasGroups = known.values().stream().anyMatch(Hello::hasGroups);
        ServerRecord.Restore restore = record.restore();
        Await.get(host.groups().create(ClusterServer.SERVER_GROUP, CREATE));
        int version = restore == null ? 0 : restore.requiredVersion();
        ServiceState state =
                Await.get(new ServiceState(hasGroups ? 0 : firstGroups, false, record.backupId(), version, List.of())
                        .store(host, ASK));
        SortedMap<Long, GroupState> existing = Await.get(host.groups().listAll(CREATE));
        inBatches(
                LongStream.rangeClosed(1, state.firstGroups())
                        .filter(id -> existing.getOrDefault(id, GroupState.CREATING) == GroupState.CREATING),
                id -> host.groups().create(id, CREATE));
        inBatches(
                (restore == null ? List.<Long>of() : restore.destroyedGroups())
                        .stream().mapToLong(id -> id).filter(id -> existing.get(id) != GroupState.DESTROYED),
                id -> host.groups()
                        .create(id, CREATE)
                        .thenCompose(created -> host.groups().destroy(id, CREATE)));
        return Await.get(new ServiceState(-1, true, "", 0, List.of()).store(host, ASK));
    }

    private void requireJoinable(String id, Hello hello) {
        if (hello.standalone && !id.equals(server.id())) {
            throw waiting("server " + id + " runs alone and accepts no joins; set its initial.members to itself first");
        }
    }

    /** Initial members compare their settings and their backups, before there is anything to lose. */
    private void requireAgreement(Collection<String> founders, Map<String, Hello> answers) {
        Hello own = hello();
        List<String> silent = new ArrayList<>(founders);
        silent.removeAll(answers.keySet());
        if (!founders.contains(server.id())) {
            throw waiting("none of the servers " + server.settings().peers().keySet()
                    + " has answered as a member of a cluster; start them, and check the addresses and certificates");
        } else if (!silent.isEmpty()) {
            throw waiting("the initial members " + silent + " have not answered; all must be up for the first start");
        } else if (founders.size() == 1 && !own.standalone && record.origin() == Origin.NEW) {
            throw waiting("a sole initial member cannot tell a new cluster from a lost disk; for a new cluster, stop it"
                    + " and run flotilla bootstrap once");
        }
        for (String id : founders) {
            Hello other = Objects.requireNonNull(answers.get(id));
            if (!other.initialMembers.equals(own.initialMembers)) {
                throw waiting("initial.members is " + own.initialMembers + " here, but " + other.initialMembers + " on "
                        + id + "; make them equal");
            } else if (!other.backupId.equals(own.backupId)) {
                throw waiting("this server has " + describe(own) + ", but " + id + " has " + describe(other)
                        + "; restore the same backup into an empty directory on every initial member");
            }
        }
    }

    private static String describe(Hello hello) {
        return hello.backupId.isEmpty() ? "no backup" : "backup " + hello.backupId;
    }

    /** The answers of this server, and of those that answer now. */
    private SortedMap<String, Hello> ask(Collection<String> ids) {
        Map<String, CompletableFuture<@Nullable Hello>> asked = new TreeMap<>();
        for (String id : ids) {
            asked.put(
                    id,
                    host.calls()
                            .call(id, SERVICE, new byte[0], ASK)
                            .handle((bytes, failure) -> failure == null ? Json.decode(bytes, Hello.class) : null));
        }
        SortedMap<String, Hello> answers = new TreeMap<>(Map.of(server.id(), hello()));
        asked.forEach((id, answer) -> {
            Hello hello = Await.get(answer);
            if (hello != null) {
                answers.put(id, hello);
            }
        });
        known.putAll(answers);
        return answers;
    }

    private static void inBatches(LongStream ids, LongFunction<CompletableFuture<?>> step) {
        List<CompletableFuture<?>> running = new ArrayList<>();
        for (long id : ids.toArray()) {
            if (running.size() == GROUPS_AT_ONCE) {
                Await.get(running.remove(0));
            }
            running.add(step.apply(id));
        }
        running.forEach(Await::get);
    }

    private static FlotillaException waiting(String reason) {
        return new FlotillaException.Busy(reason);
    }
}
