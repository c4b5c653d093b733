package io.flotilla.sim.fleet;

import io.flotilla.ClientAccess;
import io.flotilla.GroupInfo;
import io.flotilla.ReplicaRole;
import io.flotilla.config.Limits;
import io.flotilla.config.SnapshotLimits;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.sim.Link;
import io.flotilla.sim.Scenario;
import io.flotilla.sim.SeededNumbers;
import io.flotilla.sim.Setting;
import io.flotilla.sim.SimHost;
import io.flotilla.sim.Stage;
import io.flotilla.sim.World;
import io.flotilla.sim.check.Invariant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The hosts and groups of one run, with its time, randomness and trace. Times are virtual milliseconds. */
final class Cluster {
    /** Placement manages the group ids from 1 to this. */
    static final int MANAGED_GROUPS = 99;

    private static final long MS = 1_000_000;
    private static final Logger LOG = LoggerFactory.getLogger(Cluster.class);

    final FleetSettings settings;
    /** Whether placement has the group registry. The initial groups predate it. */
    final boolean hasRegistry;

    final Stage stage;
    final World world;
    final SeededNumbers numbers;
    final List<FleetHost> hosts = new ArrayList<>();
    final Upgrades upgrades = new Upgrades(this);
    /** Includes destroyed groups and the metadata group. */
    final SortedMap<Long, GroupModel> groups = new TreeMap<>();

    /** By command id: when the command was first proposed. */
    final Map<Long, Long> proposedMs = new HashMap<>();

    final Commands commands = new Commands(this);

    final List<String> trace = new ArrayList<>();
    /** How often the run reached each situation of interest. */
    final SortedMap<String, Long> reached = new TreeMap<>();

    /** Called when a replica has stored a membership. */
    BiConsumer<GroupModel, FleetHost> onMembershipSaved = (group, host) -> {};

    /** Called at the end of a restore, on the thread that runs it. */
    BiConsumer<GroupModel, FleetHost> onRestored = (group, host) -> {};

    /** How long state machines take to save a snapshot. */
    long saveMs;

    /** The highest application version that any group may require. */
    int highestRequestedVersion;

    Cluster(long seed) {
        numbers = new SeededNumbers(seed ^ 0xF1EE_7000L);
        settings = FleetSettings.draw(numbers);
        hasRegistry = settings.placement() && numbers.chance(40);
        stage = new Stage(Scenario.withDeferralOf(seed, settings.shape()), seed, settings.engine(), settings.limits());
        world = stage.world();
        for (int number = 1; number <= settings.shape().get(Setting.HOSTS); number++) {
            hosts.add(new FleetHost(this, number));
        }
        stage.configure((hostId, config) -> config.resolver(host(hostId).application)
                .placement(settings.placement())
                .clients(ClientAccess.writers(ClientAccess.ANY_CLIENT))
                .applicationVersion(host(hostId).application.build)
                .maxMessageBytes(2 * Limits.MAX_FRAME_BYTES)
                .leaderBalancing(settings.leaderBalancing()));
        if (settings.isFinite()) {
            stage.setSnapshotLimits(new SnapshotLimits(2, 2, 1 << 16)); // makes the chunks small
        }
        if (settings.lowersLogMemory()) {
            world.network().observeMessages(message -> hosts.forEach(host -> host.memory.onSent(message)));
        }
        stage.wrapStores(
                (hostId, stores) -> directory -> new ObservedStore(this, host(hostId), stores.open(directory)));
    }

    FleetHost host(String hostId) {
        return hosts.get(SimHost.indexOf(hostId));
    }

    GroupModel group(long groupId) {
        return Objects.requireNonNull(groups.get(groupId), "no such group");
    }

    /** The application's groups for which no destruction was requested. */
    List<GroupModel> liveGroups() {
        return groups.values().stream()
                .filter(group -> !group.isMetadata() && !group.destroyRequested)
                .toList();
    }

    boolean isManaged(GroupModel group) {
        return settings.placement() && (hasRegistry || group.id <= MANAGED_GROUPS || group.isMetadata());
    }

    /** The state of the replica that leads in the highest term; null if none leads. */
    @Nullable
    GroupInfo leaderInfo(GroupModel group) {
        GroupInfo best = null;
        for (FleetHost host : hosts) {
            GroupInfo info = host.info(group.id);
            if (info != null
                    && info.replicaRole() == ReplicaRole.LEADER
                    && (best == null || info.leader().term() > best.leader().term())) {
                best = info;
            }
        }
        return best;
    }

    /** The leader's host, or any host if the group has no leader. */
    FleetHost leaderOrAny(GroupModel group) {
        GroupInfo leader = leaderInfo(group);
        return leader == null ? pick(hosts) : host(leader.leader().hostId());
    }

    /** The newest placement configuration that a running host knows. */
    @Nullable
    PlacementConfig placementConfig() {
        return hosts.stream()
                .map(FleetHost::cachedConfig)
                .filter(Objects::nonNull)
                .max(Comparator.comparingLong(PlacementConfig::version))
                .orElse(null);
    }

    Link link(FleetHost from, FleetHost to) {
        return world.network().link(from.number, to.number);
    }

    <T> T pick(List<T> choices) {
        return choices.get((int) numbers.below(choices.size()));
    }

    /** Up to {@code count} of the choices, in random order. */
    <T> List<T> sample(Collection<T> choices, long count) {
        List<T> rest = new ArrayList<>(choices);
        List<T> chosen = new ArrayList<>();
        while (chosen.size() < count && !rest.isEmpty()) {
            chosen.add(rest.remove((int) numbers.below(rest.size())));
        }
        return chosen;
    }

    long nowMs() {
        return stage.nowMs();
    }

    /** The world's clock reading {@code ms} from now. */
    long deadlineNs(long ms) {
        return world.nowNs() + ms * MS;
    }

    void after(long ms, Runnable action) {
        world.after(ms * MS, action);
    }

    void log(String line) {
        trace.add(nowMs() + " ms: " + line);
        LOG.info("{} ms: {}", nowMs(), line);
    }

    void reach(String situation) {
        reached.merge(situation, 1L, Long::sum);
    }

    /** Ends the run, even if the engine catches what is thrown. */
    void require(boolean holds, Invariant invariant, Supplier<String> violation) {
        if (!holds) {
            throw world.violated(invariant, violation.get());
        }
    }
}
