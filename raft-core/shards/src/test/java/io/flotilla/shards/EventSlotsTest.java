package io.flotilla.shards;

import static io.flotilla.shards.BlockingCalls.FOREVER;
import static io.flotilla.shards.Providers.charge;
import static io.flotilla.shards.Providers.mail;
import static io.flotilla.shards.ShardStage.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.entities.EntityClient;
import io.flotilla.shards.Providers.Job;
import io.flotilla.shards.operator.ShardInspector;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** How two types of event share the slots of a server, on simulated hosts with one group. */
@Tag("slow")
class EventSlotsTest extends ShardFaults {
    @Test
    void hungTypeLeavesAnEighthOfTheSlotsAndStatusNamesIt() {
        cluster.adjust = builder -> builder.sinkTimeout(Duration.ofSeconds(30));
        try (Providers providers = new Providers(cluster, 64)) {
            EntityClient<Job> jobs = providers.start(1);
            emit(jobs, "mail", 600, mail(FOREVER));
            assertChargedAtOnce(providers, jobs, 1);
            assertThat(providers.runningMails()).isEqualTo(56);
            assertThat(providers.warnings()).isEmpty();

            cluster.stage.runFor(12_000);
            assertThat(providers.warnings())
                    .contains("the events job/Mail of 544 keys wait for a slot: 56 of their calls run")
                    .doesNotContain("job/Charge");

            cluster.stage.runFor(180_000);
            assertChargedAtOnce(providers, jobs, 2);
            assertThat(providers.runningMails()).isEqualTo(256);
            assertThat(providers.warnings()).contains("256 of those have timed out");
        }
    }

    @Test
    void callsThatHaveTimedOutHaveALargerLimitUntilTheyReturn() {
        try (Providers providers = new Providers(cluster, 2)) {
            EntityClient<Job> jobs = providers.start(1);
            emit(jobs, "mail", 12, mail(20_000));

            cluster.stage.runFor(15_000);
            assertChargedAtOnce(providers, jobs, 1);
            assertThat(providers.calls).hasSize(9);

            cluster.stage.runFor(5_500);
            assertThat(providers.calls).hasSize(11);
        }
    }

    @Test
    void callsThatNeverReturnLeaveTheSlotsToLaterOnes() {
        try (Providers providers = new Providers(cluster, 8)) {
            EntityClient<Job> jobs = providers.start(1);
            IntStream.rangeClosed(1, 8).forEach(i -> cluster.await(jobs.call("hit" + i, charge(i, FOREVER))));
            cluster.stage.runFor(60_000);

            cluster.await(jobs.call("later", charge(9, 0)));
            cluster.stage.runFor(200);

            assertThat(cluster.await(jobs.query("later", new Job.Get()))).containsExactly(9);
        }
    }

    @Test
    void typeWithoutASlotMayAlwaysStartOneCall() {
        try (Providers providers = new Providers(cluster, 1)) {
            EntityClient<Job> jobs = providers.start(1);
            emit(jobs, "mail", 20, mail(1_500));
            IntStream.rangeClosed(1, 3).forEach(i -> cluster.await(jobs.call("c" + i, charge(i, 500))));

            cluster.stage.runFor(800);

            assertThat(providers.calls).extracting(Providers.Call::number).containsExactly(0, 1, 2);
        }
    }

    @Test
    void eventsOfAnIdStayInOrderAcrossTypes() {
        try (Providers providers = new Providers(cluster, 8)) {
            EntityClient<Job> jobs = providers.start(1);
            List<Integer> numbers = IntStream.rangeClosed(1, 200)
                    .mapToObj(i -> i % 3 == 0 ? 0 : i)
                    .toList();
            cluster.await(jobs.call(
                    "a", new Job.Emit(numbers, numbers.stream().map(any -> 3L).toList())));
            cluster.stage.runFor(2_000);

            assertThat(providers.calls).extracting(Providers.Call::number).isEqualTo(numbers);
            assertThat(providers.doubled).isEmpty();
        }
    }

    @Test
    void idGoesOnOnceItsEventThatWaitsForASlotIsSkipped() {
        try (Providers providers = new Providers(cluster, 1)) {
            EntityClient<Job> jobs = providers.start(1);
            emit(jobs, "hung", 4, mail(FOREVER));
            cluster.stage.runFor(10_000);
            cluster.await(jobs.call("a", new Job.Emit(List.of(0, 1), List.of(0L, 0L))));
            cluster.stage.runFor(20_000);
            assertThat(providers.chargedMs).isEmpty();

            ShardInspector inspector = ShardInspector.of(cluster.client("ops"), cluster.scheduler);
            ShardInspector.Found waiting = cluster.await(inspector.backlog(null, 10, TIMEOUT)).items().stream()
                    .filter(found -> found.item().note().equals("it waits for a slot of job/Mail"))
                    .findFirst()
                    .orElseThrow();
            assertThat(cluster.await(inspector.skip(waiting, TIMEOUT))).isTrue();
            cluster.stage.runFor(6_000);
            assertThat(cluster.await(jobs.query("a", new Job.Get()))).containsExactly(1);
        }
    }

    @Test
    void eventIsGivenUpAlthoughHungCallsHoldAllSlotsOfItsType() {
        List<Throwable> failures = new ArrayList<>();
        cluster.adjust = builder ->
                builder.undeliverableEvents(Duration.ofSeconds(5), (event, failure) -> failures.add(failure));
        try (Providers providers = new Providers(cluster, 1)) {
            emit(providers.start(1), "hung", 4, mail(FOREVER));

            cluster.stage.runFor(40_000);

            assertThat(failures).hasSize(4).hasOnlyElementsOfType(TimeoutException.class);
        }
    }

    private void assertChargedAtOnce(Providers providers, EntityClient<Job> jobs, int number) {
        cluster.await(jobs.call("payment", charge(number, 0)));
        cluster.stage.runFor(200);
        assertThat(cluster.await(jobs.query("payment", new Job.Get()))).endsWith(number);
        assertThat(providers.doubled).isEmpty();
    }

    private void emit(EntityClient<Job> jobs, String prefix, int ids, Job.Emit command) {
        IntStream.range(0, ids)
                .mapToObj(i -> jobs.call(prefix + i, command))
                .toList()
                .forEach(cluster::await);
    }
}
