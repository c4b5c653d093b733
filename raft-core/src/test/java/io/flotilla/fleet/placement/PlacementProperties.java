package io.flotilla.fleet.placement;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.fleet.Fleet;
import io.flotilla.placement.ClusterView;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.placement.Planner;
import io.flotilla.request.Futures;
import io.flotilla.statemachine.StateMachineKind;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.Tag;

/** Placement on simulated hosts: configuration changes and crashes in the middle of moves, under writes. */
@Tag("slow")
class PlacementProperties {
    private static final int GROUPS = 5;
    private static final int HOSTS = 5;

    @SuppressWarnings("NullAway.Init") // set by bootstrap
    private Fleet fleet;

    private long written;

    @Property(tries = 12, shrinking = ShrinkingMode.OFF)
    void movesResumeAfterAnyCrashAndLoseNothing(@ForAll long seed) {
        Random random = new Random(seed);
        bootstrap();
        for (int step = 0; step < 4; step++) {
            PlacementConfig config = read(1 + random.nextInt(3));
            Map<String, PlacementConfig.Host> hosts = hosts(HOSTS);
            if (random.nextBoolean()) {
                hosts.remove("h" + (4 + random.nextInt(2)));
            }
            PlacementConfig next = config.withHosts(hosts).withReplicas(random.nextBoolean() ? 3 : 0);
            fleet.await(fleet.host(1).placement().update(next, Fleet.TIMEOUT).exceptionally(failure -> {
                assertThat(Futures.toFlotillaException(failure))
                        .as("the driver may drop a host meanwhile")
                        .isInstanceOf(FlotillaException.ConfigChanged.class);
                return config;
            }));
            fleet.stage.runFor(random.nextInt(1500));
            int victim = 1 + random.nextInt(HOSTS);
            fleet.crash(victim);
            fleet.stage.runFor(random.nextInt(3000));
            fleet.start(victim);
            write(1 + random.nextInt(3));
        }
        awaitBalance();
    }

    @Example
    void replicasOfADeadHostAreRebuiltAndItsStateIsDeletedWhenItReturns() {
        bootstrap();
        fleet.await(fleet.host(2)
                .placement()
                .update(
                        read(2).withHosts(hosts(HOSTS))
                                .withBalancing(
                                        PlacementConfig.Balancing.DEFAULT.withReplaceAfter(Duration.ofSeconds(3))),
                        Fleet.TIMEOUT));
        awaitBalance();
        fleet.crash(5);
        awaitView(view -> view.groups().stream()
                .allMatch(group -> group.replicas().stream()
                        .noneMatch(replica -> replica.hostId().equals("h5"))));
        fleet.await(fleet.host(1).placement().update(read(1).withHosts(hosts(4)), Fleet.TIMEOUT));
        write(1);
        awaitBalance();
        assertThat(fleet.disks.keySet()).anyMatch(disk -> disk.startsWith("h5/"));
        fleet.start(5);
        fleet.until(() -> fleet.disks.keySet().stream().noneMatch(disk -> disk.startsWith("h5/")));
    }

    @Example
    void staleVersionIsRefusedAndWritesNeedNoMetadataQuorum() {
        bootstrap();
        PlacementConfig first = read(1);
        PlacementConfig pinned = first.withHosts(hosts(HOSTS)).withPins(Map.of(1L, List.of("h4")));
        fleet.await(fleet.host(3).placement().update(pinned, Fleet.TIMEOUT));
        fleet.assertFails(
                fleet.host(2).placement().update(first, Fleet.TIMEOUT),
                FlotillaException.ConfigChanged.class,
                Outcome.NOT_APPLIED);
        awaitView(view -> view.groups().get(0).replicas().size() == 1);
        fleet.crash(1);
        fleet.crash(2);
        fleet.restart(5);
        assertThat(requireNonNull(fleet.host(5).placement().cached()).pins()).isEqualTo(pinned.pins());
        fleet.stage.runFor(1000);
        assertThat(fleet.write(5).index()).isPositive();
    }

    private void bootstrap() {
        fleet = new Fleet(StateMachineKind.ON_DISK, (host, config) -> config.placement(true));
        written = 0;
        fleet.start(5);
        LongStream.rangeClosed(1, GROUPS).forEach(group -> fleet.create(group, 3));
        IntStream.rangeClosed(1, HOSTS)
                .forEach(host -> fleet.host(host).placement().bootstrap(List.of("h1", "h2", "h3")));
        fleet.await(fleet.host(1).placement().update(PlacementConfig.of(1, GROUPS, 3, hosts(3)), Fleet.TIMEOUT));
        write(1);
    }

    private static Map<String, PlacementConfig.Host> hosts(int count) {
        Map<String, PlacementConfig.Host> hosts = new TreeMap<>();
        IntStream.rangeClosed(1, count).forEach(i -> hosts.put("h" + i, new PlacementConfig.Host("", "", false)));
        return hosts;
    }

    private PlacementConfig read(int host) {
        return requireNonNull(fleet.await(fleet.host(host).placement().read(Fleet.TIMEOUT)));
    }

    private void write(int host) {
        fleet.stage.runFor(500);
        written++;
        for (int group = 1; group <= GROUPS; group++) {
            fleet.await(fleet.await(fleet.host(host).openSession(group, Fleet.TIMEOUT))
                    .propose(Fleet.COMMAND, Fleet.TIMEOUT));
        }
    }

    private ClusterView awaitView(Predicate<ClusterView> condition) {
        for (int second = 0; ; second++) {
            ClusterView view = fleet.await(fleet.host(1).placement().observe(Fleet.TIMEOUT));
            if (condition.test(view)) {
                return view;
            }
            assertThat(second).as(view::toString).isLessThan(90);
            fleet.stage.runFor(1000);
        }
    }

    private void awaitBalance() {
        ClusterView view = awaitView(now -> now.groups().stream()
                        .noneMatch(group -> group.isMoving() || group.leader().isEmpty())
                && now.hosts().keySet().containsAll(read(1).hosts().keySet())
                && Planner.plan(read(1), now).isEmpty()
                && read(1).hosts().values().stream().noneMatch(PlacementConfig.Host::leaving));
        PlacementConfig config = read(1);
        for (ClusterView.Group group : view.groups().subList(0, GROUPS)) {
            assertThat(group.replicas())
                    .extracting(ClusterView.Replica::hostId)
                    .hasSize(config.replicas() == 0 ? config.hosts().size() : config.replicas())
                    .isSubsetOf(config.hosts().keySet());
            group.replicas()
                    .forEach(replica -> assertThat(fleet.await(
                                    fleet.stage.host(replica.hostId()).read(group.groupId(), "count", Fleet.TIMEOUT)))
                            .isEqualTo(written));
            assertThat(fleet.await(fleet.host(1).groups().checkConsistency(group.groupId(), Fleet.TIMEOUT))
                            .isConsistent())
                    .isTrue();
        }
    }
}
