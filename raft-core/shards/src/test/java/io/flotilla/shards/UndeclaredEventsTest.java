package io.flotilla.shards;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ProblemKind;
import io.flotilla.entities.Command;
import io.flotilla.entities.Context;
import io.flotilla.entities.EmittedEvent;
import io.flotilla.entities.Entities;
import io.flotilla.entities.Entity;
import io.flotilla.entities.EntityClient;
import io.flotilla.entities.Event;
import io.flotilla.entities.Kind;
import io.flotilla.shards.host.ShardHealth;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A plain sink after a rollback, while the newer build's events are pending. */
@Tag("slow")
class UndeclaredEventsTest extends ShardFaults {
    private static final int WAITING_KEYS = 200;

    record State(long uses) {}

    record Pay() implements Command<Void> {}

    @Kind("card")
    static final class Older extends Entity<State> {
        record Paid() implements Event {}

        void on(Pay pay, Context<State> card) {
            card.emit(new Paid());
        }
    }

    @Kind("card")
    static final class Newer extends Entity<State> {
        record Paid() implements Event {}

        record Charged() implements Event {}

        void on(Pay pay, Context<State> card) {
            card.emit(new Charged());
        }
    }

    private final List<String> delivered = new ArrayList<>();
    private boolean sinkIsDown = true;
    private boolean takesBatches;

    @AfterEach
    void close() {
        cluster.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void waitingEventsDoNotDelayThoseOfOtherKeys(boolean inBatches) {
        takesBatches = inBatches;
        EntityClient<Older> cards = rollBackWith(WAITING_KEYS);
        cluster.await(cards.call("other", new Pay()));
        cluster.stage.runFor(10_000);
        assertThat(delivered).containsExactly("other");

        deploy(new Newer());
        cluster.stage.runFor(10_000);
        assertThat(delivered).hasSize(1 + WAITING_KEYS);
    }

    @Test
    void waitingEventsDoNotDelayTheRetryOfAnotherKey() {
        EntityClient<Older> cards = rollBackWith(WAITING_KEYS);
        cluster.stage.runFor(30_000);

        sinkIsDown = true;
        cluster.await(cards.call("other", new Pay()));
        cluster.stage.runFor(500);
        sinkIsDown = false;
        cluster.stage.runFor(3_000);

        assertThat(delivered).containsExactly("other");
    }

    @Test
    void waitingEventsDoNotHoldUpARollingRestart() {
        rollBackWith(20);
        cluster.stage.runFor(30_000);

        assertThat(cluster.problems()).isEmpty();
        assertThat(health(ShardHealth::warnings)).contains("the events of 20 keys wait", "flotilla events --skip");
    }

    @Test
    void tooManyWaitingKeysAreAProblemUntilOneNewerServerReturns() {
        int keys = 1_010;
        EntityClient<Older> cards = rollBackWith(keys);
        cluster.await(cards.call("other", new Pay()));
        cluster.stage.runFor(30_000);
        assertThat(delivered).isEmpty();
        assertThat(cluster.problems(ProblemKind.EVENTS_WAIT).toString()).contains("does not declare");

        cluster.machinesOf = id -> Entities.of(new Newer()).get();
        cluster.crash("h2");
        cluster.start("h2");
        cluster.stage.runFor(30_000);

        assertThat(Set.copyOf(delivered)).hasSize(1 + keys);
        assertThat(cluster.problems()).isEmpty();
    }

    /** Leaves one event of the newer build pending for each of so many keys. */
    private EntityClient<Older> rollBackWith(int waitingKeys) {
        cluster = new ShardStage(1, 1);
        cluster.machinesOf = id -> Entities.of(new Newer()).get();
        EventSink sink = EmittedEvent.sink(event -> {
            if (sinkIsDown) {
                throw new IOException("the broker is down");
            }
            delivered.add(event.entityId());
        });
        EventSink ofBatches = batch -> {
            CompletionStage<?> done = sink.deliver(batch); // the service sees only this wrapper
            return done;
        };
        cluster.sink = takesBatches ? ofBatches : sink;
        cluster.bootstrap();
        EntityClient<Older> cards = EntityClient.of(Shards.of(cluster.client("web"), cluster.scheduler), Older.class);
        for (int i = 0; i < waitingKeys; i++) {
            cluster.await(cards.call("waits" + i, new Pay()));
        }
        deploy(new Older());
        return cards;
    }

    private String health(Function<ShardHealth, List<String>> lines) {
        return cluster.up().stream()
                .flatMap(id -> lines.apply(cluster.service(id).health).stream())
                .collect(Collectors.joining("\n"));
    }

    private void deploy(Entity<State> build) {
        List<String> hosts = List.copyOf(cluster.up());
        hosts.forEach(cluster::crash);
        sinkIsDown = false;
        cluster.machinesOf = id -> Entities.of(build).get();
        hosts.forEach(cluster::start);
    }
}
