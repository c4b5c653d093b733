package io.flotilla.placement;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ReplicaRole;
import io.flotilla.model.MemberRole;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Tag;

/** Carries out random subsets of the planner's moves on a model cluster. */
@Tag("slow")
class PlannerProperties {
    @Property(tries = 300)
    void convergesAndKeepsItsConstraints(@ForAll long seed) {
        Random random = new Random(seed);
        int hostCount = 3 + random.nextInt(10);
        int zones = random.nextInt(5);
        int groupCount = 1 + random.nextInt(60);
        int leaving = random.nextInt(hostCount - 2);
        Map<String, PlacementConfig.Host> hosts = new TreeMap<>();
        for (int i = 0; i < hostCount; i++) {
            hosts.put(
                    "h" + i, new PlacementConfig.Host("", zones == 0 ? "" : "z" + random.nextInt(zones), i < leaving));
        }
        List<String> staying = hosts.keySet().stream()
                .filter(id -> !requireNonNull(hosts.get(id)).leaving())
                .toList();
        PlacementConfig config = PlacementConfig.of(0, groupCount, random.nextInt(4), hosts)
                .withPins(random.nextBoolean() ? Map.of() : Map.of(0L, sample(staying, 1 + random.nextInt(3), random)));
        Model model = new Model(config, group -> sample(List.copyOf(hosts.keySet()), 1 + random.nextInt(3), random));
        int rounds = 0;
        for (List<Move> moves = model.plan(); !moves.isEmpty(); moves = model.plan()) {
            assertThat(++rounds).as("rounds").isLessThan(200);
            assertThat(moves).extracting(Move::groupId).doesNotHaveDuplicates();
            model.apply(
                    moves.get(random.nextInt(moves.size())),
                    moves.stream().filter(move -> random.nextBoolean()).toList());
        }
        int wanted = config.replicas() == 0 ? staying.size() : config.replicas();
        for (int group = 0; group < groupCount; group++) {
            List<String> placed = model.members.get(group);
            List<String> pin = config.pins().get((long) group);
            if (pin != null) {
                assertThat(placed).containsExactlyInAnyOrderElementsOf(pin);
                continue;
            }
            assertThat(placed).hasSize(wanted).doesNotHaveDuplicates().isSubsetOf(staying);
            assertThat(zonesOf(config, placed)).isEqualTo(Math.min(wanted, zonesOf(config, staying)));
        }
        if (zones == 0 && config.pins().isEmpty()) {
            assertThat(spread(
                            staying,
                            model.members.stream().flatMap(List::stream).toList()))
                    .isLessThanOrEqualTo(1);
        }
        if (config.replicas() == 0 && config.pins().isEmpty()) {
            assertThat(spread(staying, model.leaders)).isLessThanOrEqualTo(1);
        }
    }

    /** With limits of 1, the driver carries out only the first move of each plan. */
    @Example
    void convergesOneMoveAtATime() {
        for (int seed = 0; seed < 5000; seed++) {
            Random random = new Random(seed);
            int zones = random.nextInt(5);
            Map<String, PlacementConfig.Host> hosts = new TreeMap<>();
            for (int i = 4 + random.nextInt(6); i > 0; i--) {
                hosts.put("h" + i, new PlacementConfig.Host("", zones == 0 ? "" : "z" + random.nextInt(zones), false));
            }
            int replicas = 2 + random.nextInt(2);
            Model model = new Model(
                    PlacementConfig.of(0, 1 + random.nextInt(16), replicas, hosts),
                    group -> sample(List.copyOf(hosts.keySet()), replicas, random));
            int rounds = 0;
            for (List<Move> moves = model.plan(); !moves.isEmpty(); moves = model.plan()) {
                assertThat(++rounds).as("seed %d: %s", seed, moves).isLessThan(200);
                model.apply(moves.get(0), List.of());
            }
        }
    }

    @Example
    @Tag("long")
    @Tag("virtual")
    void growsToAThousandHostsWithAHundredThousandGroups() {
        Random random = new Random(1);
        Map<String, PlacementConfig.Host> hosts = new TreeMap<>();
        IntStream.range(0, 1002).forEach(i -> hosts.put("h" + i, new PlacementConfig.Host("", "z" + i % 3, false)));
        Model model = new Model(
                PlacementConfig.of(0, 100_000, 3, hosts),
                group -> IntStream.range(0, 3)
                        .mapToObj(zone -> "h" + (3 * random.nextInt(167) + zone))
                        .toList());
        List<Move> moves = model.plan();
        model.apply(moves.get(0), moves);
        assertThat(spread(
                        hosts.keySet(),
                        model.members.stream().flatMap(List::stream).toList()))
                .isLessThanOrEqualTo(1);
        assertThat(model.plan().stream().map(Move::reason).distinct()).containsExactly(Move.Reason.LEADER);
    }

    @Example
    void replacementPausesWhenMoreThanAThirdOfTheHostsAreDown() {
        Map<String, PlacementConfig.Host> hosts = new TreeMap<>();
        IntStream.range(0, 6).forEach(i -> hosts.put("h" + i, new PlacementConfig.Host("", "", false)));
        Model model = new Model(
                PlacementConfig.of(0, 1, 3, hosts)
                        .withBalancing(PlacementConfig.Balancing.DEFAULT.withReplaceAfter(Duration.ofSeconds(5))),
                group -> List.of("h0", "h1", "h2"));
        model.states.put("h2", ClusterView.Host.down(Duration.ofSeconds(4)));
        assertThat(model.plan()).isEmpty();
        model.states.put("h2", ClusterView.Host.down(Duration.ofSeconds(5)));
        assertThat(model.plan()).singleElement().extracting(Move::reason).isEqualTo(Move.Reason.REPLICAS);
        List.of("h3", "h4").forEach(id -> model.states.put(id, ClusterView.Host.down(Duration.ofSeconds(5))));
        assertThat(model.plan()).isEmpty();
    }

    @Example
    void failingRestoreOfAGroupThatMustMoveIsKeptUnlessAnotherHostCanTakeIt() {
        PlacementConfig.Host staying = new PlacementConfig.Host("", "", false);
        PlacementConfig config = PlacementConfig.of(0, 1, 1, Map.of("a", staying.withLeaving(true), "b", staying));
        ClusterView view = new ClusterView(
                new TreeMap<>(Map.of("a", ClusterView.Host.UP, "b", ClusterView.Host.UP, "c", ClusterView.Host.UP)),
                List.of(new ClusterView.Group(
                        0,
                        "a",
                        1,
                        2,
                        2,
                        List.of(
                                new ClusterView.Replica(
                                        "a",
                                        MemberRole.VOTER,
                                        MemberRole.LEAVING,
                                        false,
                                        ReplicaRole.LEADER,
                                        2,
                                        "",
                                        Duration.ZERO,
                                        ClusterView.Damage.NONE),
                                new ClusterView.Replica(
                                        "b",
                                        MemberRole.LEARNER,
                                        MemberRole.VOTER,
                                        false,
                                        ReplicaRole.INSTALLING,
                                        0,
                                        "no space",
                                        Planner.STALLED,
                                        ClusterView.Damage.NONE)))));

        assertThat(Planner.plan(config, view)).isEmpty();
        assertThat(Planner.plan(config.withHost("c", staying), view))
                .singleElement()
                .extracting(Move::to)
                .isEqualTo(List.of("c"));
    }

    @Example
    void moveToAnInitialMemberThatNeverBecomesActiveIsPlannedAgain() {
        PlacementConfig.Host staying = new PlacementConfig.Host("", "", false);
        PlacementConfig config = PlacementConfig.of(0, 1, 1, Map.of("a", staying, "b", staying));
        List<ClusterView.Replica> replicas = List.of(
                new ClusterView.Replica(
                        "a",
                        MemberRole.VOTER,
                        MemberRole.LEAVING,
                        false,
                        ReplicaRole.LEADER,
                        2,
                        "",
                        Duration.ZERO,
                        ClusterView.Damage.NONE),
                new ClusterView.Replica(
                        "b",
                        MemberRole.VOTER,
                        MemberRole.VOTER,
                        false,
                        ReplicaRole.REMOVED,
                        0,
                        "",
                        Duration.ZERO,
                        ClusterView.Damage.NONE));
        ClusterView view = new ClusterView(
                new TreeMap<>(Map.of("a", ClusterView.Host.UP, "b", ClusterView.Host.UP)),
                List.of(new ClusterView.Group(0, "a", 1, 2, 2, replicas)));

        assertThat(Planner.plan(config, view))
                .singleElement()
                .extracting(Move::to)
                .isEqualTo(List.of("a"));
    }

    private static List<String> sample(List<String> from, int count, Random random) {
        List<String> all = new ArrayList<>(from);
        Collections.shuffle(all, random);
        return all.subList(0, count);
    }

    private static int zonesOf(PlacementConfig config, List<String> hosts) {
        return (int) hosts.stream()
                .map(id -> {
                    String zone = requireNonNull(config.hosts().get(id)).zone();
                    return zone.isEmpty() ? id : zone;
                })
                .distinct()
                .count();
    }

    private static int spread(Collection<String> hosts, List<String> held) {
        Map<String, Integer> counts = new HashMap<>();
        hosts.forEach(id -> counts.put(id, 0));
        held.forEach(id -> counts.merge(id, 1, Integer::sum));
        return Collections.max(counts.values()) - Collections.min(counts.values());
    }

    private static final class Model {
        final PlacementConfig config;
        final SortedMap<String, ClusterView.Host> states = new TreeMap<>();
        final List<List<String>> members = new ArrayList<>();
        final List<String> leaders = new ArrayList<>();

        Model(PlacementConfig config, IntFunction<List<String>> initial) {
            this.config = config;
            config.hosts().keySet().forEach(id -> states.put(id, ClusterView.Host.UP));
            IntStream.range(0, config.groups()).mapToObj(initial).forEach(hosts -> {
                members.add(hosts);
                leaders.add(hosts.get(0));
            });
        }

        List<Move> plan() {
            return Planner.plan(
                    config,
                    new ClusterView(
                            states,
                            IntStream.range(0, members.size())
                                    .mapToObj(group -> new ClusterView.Group(
                                            group,
                                            leaders.get(group),
                                            1,
                                            1,
                                            1,
                                            members.get(group).stream()
                                                    .map(id -> new ClusterView.Replica(
                                                            id,
                                                            MemberRole.VOTER,
                                                            MemberRole.VOTER,
                                                            false,
                                                            ReplicaRole.FOLLOWER,
                                                            1,
                                                            "",
                                                            Duration.ZERO,
                                                            ClusterView.Damage.NONE))
                                                    .toList()))
                                    .toList()));
        }

        void apply(Move one, List<Move> more) {
            Stream.concat(Stream.of(one), more.stream()).forEach(move -> {
                int group = (int) move.groupId();
                if (move.reason() == Move.Reason.LEADER) {
                    assertThat(members.get(group)).containsAll(move.to());
                } else {
                    members.set(group, move.to());
                }
                if (!move.to().contains(leaders.get(group))) {
                    leaders.set(group, move.to().get(0));
                }
            });
        }
    }
}
