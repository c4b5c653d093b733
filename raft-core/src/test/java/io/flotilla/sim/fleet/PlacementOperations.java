package io.flotilla.sim.fleet;

import io.flotilla.FlotillaException;
import io.flotilla.model.Membership;
import io.flotilla.model.MembershipEntry;
import io.flotilla.placement.Placement;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.sim.SeededNumbers;
import io.flotilla.sim.check.Invariant;
import io.flotilla.statemachine.StateMachineKind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** An operator's changes of the placement configuration, and the check that a dropped host is no longer needed. */
final class PlacementOperations {
    private static final long TIMEOUT_MS = 5000;
    private static final long WATCH_MS = 100;
    /** Enough for three replicas and for the metadata group. */
    private static final int MIN_HOSTS = 3;

    private final Cluster cluster;
    private final Calls calls;
    /** By leaving host: the groups that existed before it began to leave. Later ones may race with its removal. */
    private final Map<String, List<GroupModel>> leaving = new TreeMap<>();

    private List<GroupModel> existing = List.of();
    private long watchedVersion;

    PlacementOperations(Cluster cluster, Calls calls) {
        this.cluster = cluster;
        this.calls = calls;
    }

    /** Creates the metadata group and the first configuration. Blocks. */
    void bootstrap() {
        List<FleetHost> voters = cluster.hosts.subList(0, MIN_HOSTS);
        GroupModel.add(cluster, Placement.METADATA_GROUP, voters, StateMachineKind.IN_MEMORY, ChainState.EMPTY);
        voters.forEach(host -> host.runningNode()
                .placement()
                .bootstrap(voters.stream().map(each -> each.id).toList()));
        Map<String, PlacementConfig.Host> hosts = new TreeMap<>();
        cluster.hosts
                .subList(0, MIN_HOSTS + (int) cluster.numbers.below(cluster.hosts.size() - MIN_HOSTS + 1))
                .forEach(host -> hosts.put(host.id, new PlacementConfig.Host("", "", false)));
        PlacementConfig first =
                withLimits(PlacementConfig.of(1, Cluster.MANAGED_GROUPS, (int) cluster.numbers.pick(3, 3, 1), hosts));
        if (cluster.hasRegistry) {
            cluster.stage.runFor(1); // runs the blocking starts of the first groups, which the registry would refuse
        }
        calls.operate(
                voters.get(0),
                "configure " + first,
                30_000,
                (node, timeout) ->
                        node.placement().update(cluster.hasRegistry ? first.withRegistry() : first, timeout));
        cluster.require(
                cluster.stage.runUntil(() -> voters.get(0).cachedConfig() != null, 30_000),
                Invariant.LIVENESS,
                () -> "placement cannot be configured");
        watch();
    }

    /** Reads the configuration on a host, edits it and stores it, unless the edit is invalid. */
    void update(FleetHost host, UnaryOperator<PlacementConfig> edit) {
        calls.<@Nullable PlacementConfig>make(
                host,
                "read the configuration",
                TIMEOUT_MS,
                (node, timeout) -> node.placement().read(timeout),
                config -> cluster.after(0, () -> {
                    PlacementConfig next;
                    try {
                        next = edit.apply(Objects.requireNonNull(config));
                    } catch (FlotillaException.InvalidRequest e) {
                        return;
                    }
                    if (staying(next).size() >= MIN_HOSTS) {
                        calls.operate(
                                host,
                                "configure " + describe(next),
                                TIMEOUT_MS,
                                (node, timeout) -> node.placement().update(next, timeout));
                    }
                }),
                failure -> {});
    }

    PlacementConfig withJoiner(PlacementConfig config) {
        List<FleetHost> spare = cluster.hosts.stream()
                .filter(host -> !staying(config).contains(host.id))
                .toList();
        return spare.isEmpty()
                ? config
                : config.withHost(cluster.pick(spare).id, new PlacementConfig.Host("", "", false));
    }

    PlacementConfig withLeaver(PlacementConfig config) {
        return withLeaver(config, cluster.pick(staying(config)));
    }

    static PlacementConfig withLeaver(PlacementConfig config, String hostId) {
        return config.withPins(Map.of()).withHost(hostId, new PlacementConfig.Host("", "", true));
    }

    /** Replaces up to three hosts at once. */
    PlacementConfig withReplacements(PlacementConfig config) {
        List<FleetHost> spare = cluster.hosts.stream()
                .filter(host -> !staying(config).contains(host.id))
                .toList();
        PlacementConfig next = config;
        for (String old : cluster.sample(staying(config), Math.min(spare.size(), cluster.numbers.pick(1, 3)))) {
            List<String> taken = List.copyOf(next.hosts().keySet());
            FleetHost fresh = spare.stream()
                    .filter(host -> !taken.contains(host.id))
                    .findFirst()
                    .orElse(spare.get(0));
            next = withLeaver(next.withHost(fresh.id, new PlacementConfig.Host("", "", false)), old);
        }
        return next;
    }

    PlacementConfig withZones(PlacementConfig config) {
        Map<String, PlacementConfig.Host> hosts = new TreeMap<>(config.hosts());
        hosts.replaceAll(
                (id, host) -> new PlacementConfig.Host("", cluster.pick(List.of("", "a", "b", "c")), host.leaving()));
        return config.withHosts(hosts);
    }

    PlacementConfig withPins(PlacementConfig config) {
        Map<Long, List<String>> pins = new TreeMap<>();
        for (GroupModel group : cluster.sample(cluster.liveGroups(), cluster.numbers.below(4))) {
            if (cluster.isManaged(group)) {
                pins.put(group.id, cluster.sample(staying(config), cluster.numbers.pick(1, 3)));
            }
        }
        return config.withPins(pins);
    }

    PlacementConfig withLimits(PlacementConfig config) {
        SeededNumbers numbers = cluster.numbers;
        return config.withBalancing(new PlacementConfig.Balancing(
                (int) numbers.pick(1, 2, 16),
                (int) numbers.pick(1, 2),
                (int) numbers.pick(0, 1, 4, 4),
                Duration.ofSeconds(numbers.pick(0, 2, 5))));
    }

    static List<String> staying(PlacementConfig config) {
        return config.hosts().entrySet().stream()
                .filter(host -> !host.getValue().leaving())
                .map(Map.Entry::getKey)
                .toList();
    }

    private static String describe(PlacementConfig config) {
        List<String> hosts = new ArrayList<>();
        config.hosts()
                .forEach((id, host) -> hosts.add(
                        id + (host.zone().isEmpty() ? "" : "@" + host.zone()) + (host.leaving() ? " leaving" : "")));
        return "version " + (config.version() + 1) + ": " + config.replicas() + " replicas on " + hosts + ", pins "
                + config.pins() + ", " + config.balancing();
    }

    private void watch() {
        PlacementConfig config = cluster.placementConfig();
        if (config != null && config.version() > watchedVersion) {
            watchedVersion = config.version();
            leaving.forEach((hostId, groups) -> {
                if (!config.hosts().containsKey(hostId)) {
                    cluster.log(hostId + " is dropped from the configuration");
                    cluster.reach("host dropped");
                    groups.forEach(group -> requireNotNeeded(hostId, group));
                }
            });
            leaving.keySet()
                    .removeIf(hostId -> !config.hosts().containsKey(hostId)
                            || staying(config).contains(hostId));
            config.hosts().forEach((hostId, host) -> {
                if (host.leaving()) {
                    leaving.putIfAbsent(hostId, existing);
                }
            });
        }
        existing = cluster.groups.values().stream()
                .filter(group -> cluster.isManaged(group) && group.creation.isComplete())
                .toList();
        cluster.after(WATCH_MS, this::watch);
    }

    /** A voter that was lost with its disk never votes again, so its group does not need that host. */
    private void requireNotNeeded(String hostId, GroupModel group) {
        MembershipEntry committed = group.copies.committed();
        if (committed != null && !group.destroyRequested && group.copies.isRecoverable()) {
            Membership membership = committed.membership();
            boolean isEmpty = group.copies.on(hostId) == null;
            cluster.require(
                    membership.members().entrySet().stream()
                            .noneMatch(member -> member.getValue().hostId().equals(hostId)
                                    && membership.isVoter(member.getKey())
                                    && !(isEmpty && group.copies.wasWiped(member.getKey()))),
                    Invariant.DELETED_SAFELY,
                    () -> hostId + " is dropped while it votes in " + group + ": " + committed);
        }
    }
}
