package io.flotilla.sim.fleet.episode;

import io.flotilla.ClientAccess;
import io.flotilla.GroupInfo;
import io.flotilla.NamedGroups;
import io.flotilla.RecordedReplica;
import io.flotilla.ReplicaRole;
import io.flotilla.Routing;
import io.flotilla.fleet.names.Catalog;
import io.flotilla.fleet.names.Tenant;
import io.flotilla.placement.Placement;
import io.flotilla.raft.Repair;
import io.flotilla.sim.Stage;
import io.flotilla.sim.check.Invariant;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/** Names are created, exported, replaced and destroyed under a steady load, through faults or repairs. */
final class NamedTenants {
    enum Kind {
        /** Three copies of each group, through crashes, partitions and lost disks. */
        NAMES_UNDER_FAULTS,
        /** The catalog loses its tail during restores and creations, and some hosts return late. */
        NAMES_ACROSS_REPAIRS
    }

    enum Mistake {
        NONE,
        SWITCH_BEFORE_THE_OLD_GROUP_HAS_STOPPED,
        CREATION_BEFORE_ALL_HOSTS_HAVE_REPORTED
    }

    private static final List<String> HOSTS = Episode.HOSTS;
    private static final long METADATA = Placement.METADATA_GROUP;
    /** A restore takes three entries of the catalog's log: the pending group, the switch, and the old group's end. */
    private static final int RESTORE_ENTRIES = 3;

    private final Episode episode;
    private final Stage stage;
    private final Mistake mistake;
    private final Catalog catalog;
    private final int replicas;
    private final List<NamedGroups> clients = new ArrayList<>();
    private final List<NameHistory> names;
    private final NameLoad load;

    private boolean loaded = true;
    private boolean changing;

    private NamedTenants(Episode episode, int replicas, Mistake mistake, Path directory) {
        this.episode = episode;
        this.stage = episode.stage;
        this.mistake = mistake;
        this.replicas = replicas;
        this.catalog = new Catalog(episode);
        this.load = new NameLoad(episode, directory, this::anyCaller);
        this.names = IntStream.range(0, 4)
                .mapToObj(i -> new NameHistory(episode, "t" + i))
                .toList();
        episode.machines = host -> Tenant.FACTORY;
        episode.settings = config -> config.clients(ClientAccess.admins(ClientAccess.ANY_CLIENT));
        HOSTS.forEach(episode::open);
        episode.await(catalog.found(HOSTS, replicas));
        List<String> seeds = HOSTS.stream().map(id -> id + ":1").toList();
        for (String machine : List.of("h1", "h3", "h5")) {
            clients.add(NamedGroups.of(
                    stage.startClient(machine, seeds, config -> {}).client()));
        }
        names.forEach(name -> episode.await(load.create(name, Episode.TIMEOUT)));
        stage.setDelays(episode.numbers.pick(0, 0, 10, 40));
        callSteadily();
    }

    /** Returns how often each situation was reached. */
    static Map<String, Integer> run(long seed, Kind kind, Mistake mistake, Path directory) {
        try (Episode episode = new Episode(seed, Invariant.ONE_GROUP_PER_NAME, true)) {
            boolean repairs = kind == Kind.NAMES_ACROSS_REPAIRS;
            NamedTenants tenants = new NamedTenants(episode, repairs && seed % 3 != 0 ? 1 : 3, mistake, directory);
            for (int round = 0; round <= RESTORE_ENTRIES; round++) {
                if (repairs) {
                    tenants.loseTail(round);
                } else {
                    tenants.changeUnderFault();
                }
                tenants.settle();
            }
            if (repairs) {
                tenants.cutOffTheOldGroup();
                tenants.settle();
            }
            tenants.loaded = false;
            return tenants.load.reached;
        }
    }

    private NamedGroups anyCaller() {
        List<String> running = List.copyOf(stage.hosts().keySet());
        return running.isEmpty() || episode.numbers.chance(70)
                ? pick(clients)
                : NamedGroups.of(stage.host(pick(running)));
    }

    private void callSteadily() {
        if (loaded) {
            load.call(pick(names));
            if (changing && episode.numbers.chance(20)) {
                load.change(pick(names));
            }
            episode.after(episode.numbers.below(150), this::callSteadily);
        }
    }

    private void changeUnderFault() {
        changing = true;
        stage.runFor(1_000 + episode.numbers.below(4_000));
        String victim = pick(HOSTS);
        String fault = pick(List.of("crash", "lost disk", "partition", "pause"));
        long forMs = episode.numbers.pick(500, 4_000, 25_000);
        switch (fault) {
            case "partition" -> cutOff(List.of(victim, pick(HOSTS)));
            case "pause" -> stage.world().host(HOSTS.indexOf(victim) + 1).pause(forMs * 1_000_000);
            default -> stage.crash(victim);
        }
        stage.runFor(forMs);
        stage.heal();
        if (fault.equals("lost disk")) {
            stage.wipe(victim);
        }
        openAll();
        load.reached.merge(fault, 1, Integer::sum);
        stage.runFor(5_000);
        changing = false;
    }

    /** The survivor keeps that many entries of a replacement, and none of a later change of each other name. */
    private void loseTail(int keptEntries) {
        NameHistory replaced = names.get(0);
        long oldId = episode.await(load.create(replaced, Episode.TIMEOUT));
        NameLoad.Export export = episode.await(load.export(replaced, Episode.TIMEOUT));
        episode.until(() -> catalog.members().size() >= 3 && isSteady(METADATA, 3), "the catalog does not grow again");
        String survivor = pick(catalog.members().stream()
                .filter(id -> !id.equals(stage.host(id).leader(METADATA).hostId()))
                .toList());
        long first = stage.host(survivor).info(METADATA).lastIndex();
        var unused = load.restore(replaced, oldId, export, Episode.TIMEOUT);
        episode.until(
                () -> stage.host(survivor).info(METADATA).lastIndex() >= first + keptEntries,
                "the restore has stalled");
        episode.await(stage.host(survivor).groups().stopReplica(METADATA));
        stage.runFor(episode.numbers.pick(0, 10, 40, 200, 3_000));
        if (episode.numbers.chance(60)) {
            for (NameHistory name : names.subList(1, names.size())) {
                CompletableFuture<?> destroyed = load.destroy(name, NameHistory.ANY_GROUP, Duration.ofSeconds(5));
                episode.until(destroyed::isDone, "a destruction does not end");
                episode.until(load.create(name, Duration.ofSeconds(5))::isDone, "a creation does not end");
            }
            stage.runFor(1_000);
        }
        catalog.repair(survivor);
        episode.open(survivor);
        HOSTS.stream()
                .filter(id -> !id.equals(survivor) && episode.numbers.chance(60))
                .forEach(episode::open);
        stage.runFor(4_000);
        if (mistake == Mistake.CREATION_BEFORE_ALL_HOSTS_HAVE_REPORTED) {
            long history =
                    Repair.historyOf(stage.host(survivor).leader(METADATA).term());
            byte[] open = ByteBuffer.allocate(9).put((byte) -8).putLong(history).array();
            episode.await(stage.host(survivor).propose(METADATA, open, Episode.TIMEOUT, Routing.FORWARD));
        }
        for (NameHistory name : names) {
            var _ = load.create(name, Duration.ofSeconds(3));
        }
        stage.runFor(episode.numbers.pick(4_000, 15_000));
        openAll();
        load.reached.merge("repair after " + keptEntries + " entries", 1, Integer::sum);
    }

    /** A stale client still reaches the old group, so the name must wait for it. */
    private void cutOffTheOldGroup() {
        NameHistory name = names.get(0);
        long oldId = episode.await(load.create(name, Episode.TIMEOUT));
        NameLoad.Export export = episode.await(load.export(name, Episode.TIMEOUT));
        stage.runFor(3_000);
        String leader = episode.await(episode.host(1).groups().findLeader(oldId, Episode.TIMEOUT))
                .hostId();
        cutOff(List.of(leader));
        stage.runFor(5_000);
        var unused = load.restore(name, oldId, export, Episode.TIMEOUT);
        stage.runFor(10_000);
        if (mistake == Mistake.SWITCH_BEFORE_THE_OLD_GROUP_HAS_STOPPED) {
            String other =
                    HOSTS.stream().filter(id -> !id.equals(leader)).findFirst().orElseThrow();
            episode.await(stage.host(other).groups().forceDestroy(oldId, Episode.TIMEOUT));
        }
        stage.runFor(15_000);
        stage.heal();
    }

    private void cutOff(List<String> side) {
        stage.partition(
                new TreeSet<>(side),
                HOSTS.stream().filter(id -> !side.contains(id)).toList());
    }

    private void openAll() {
        HOSTS.stream().filter(id -> !stage.hosts().containsKey(id)).forEach(episode::open);
    }

    /** All recorded work must finish without its caller, and leave exactly the listed groups. */
    private void settle() {
        stage.runFor(21_000); // the longest timeout of a change
        Map<String, List<Long>> listed = list();
        for (NameHistory name : names) {
            List<Long> groups = listed.getOrDefault(name.name, List.of());
            name.check();
            if (groups.size() > 1) {
                load.reached.merge("conflict", 1, Integer::sum);
                episode.require(
                        groups.stream().filter(name::hasSeen).count() == 1,
                        () -> "callers of " + name.name + " have seen several of " + groups);
                groups.stream()
                        .filter(id -> !name.hasSeen(id))
                        .forEach(id -> episode.await(load.destroy(name, id, Episode.TIMEOUT)));
            }
        }
        for (int seconds = 0; !hasOnlyListedGroups(); seconds++) {
            episode.require(
                    seconds < 120, () -> "the hosts have other groups than " + list() + episode.describeHosts());
            stage.runFor(1_000);
        }
        list().values().forEach(groups -> groups.forEach(load::requireRepeatable));
        names.forEach(NameHistory::check);
    }

    private Map<String, List<Long>> list() {
        Map<String, List<Long>> listed = new TreeMap<>();
        episode.await(clients.get(0).list("", "", NamedGroups.MAX_PAGE, Episode.TIMEOUT))
                .forEach(entry -> listed.computeIfAbsent(entry.name(), any -> new ArrayList<>())
                        .add(entry.groupId()));
        return listed;
    }

    private boolean hasOnlyListedGroups() {
        Set<Long> listed = new TreeSet<>(List.of(METADATA));
        list().values().forEach(listed::addAll);
        Set<Long> stored = new TreeSet<>();
        stage.hosts()
                .values()
                .forEach(host -> host.groups().recorded().stream()
                        .map(RecordedReplica::groupId)
                        .forEach(stored::add));
        return stored.equals(listed)
                && listed.stream().allMatch(id -> isSteady(id, id == METADATA ? 3 : replicas))
                && HOSTS.stream()
                        .allMatch(id ->
                                stage.snapshots(id).names().stream().noneMatch(file -> file.startsWith("upload")));
    }

    private boolean isSteady(long groupId, int voters) {
        List<GroupInfo> copies = stage.hosts().values().stream()
                .flatMap(host -> host.info().groups().stream())
                .filter(info -> info.groupId() == groupId && info.replicaRole() != ReplicaRole.REMOVED)
                .toList();
        return copies.size() >= voters
                && copies.stream()
                        .allMatch(info -> info.leader().isKnown()
                                && !info.membership().isChanging()
                                && info.membership().voters().size() == copies.size());
    }

    private <T> T pick(List<T> choices) {
        return choices.get((int) episode.numbers.below(choices.size()));
    }
}
