package io.flotilla.shards;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.entities.Command;
import io.flotilla.entities.Context;
import io.flotilla.entities.EmittedEvent;
import io.flotilla.entities.Entities;
import io.flotilla.entities.Entity;
import io.flotilla.entities.EntityClient;
import io.flotilla.entities.Event;
import io.flotilla.entities.Kind;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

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
        record Charged() implements Event {}

        void on(Pay pay, Context<State> card) {
            card.emit(new Charged());
        }
    }

    private final List<String> delivered = new ArrayList<>();
    private boolean sinkIsDown = true;

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void waitingEventsDoNotDelayThoseOfOtherKeys() {
        cluster = new ShardStage(1, 1);
        cluster.machinesOf = id -> Entities.of(new Newer()).get();
        cluster.sink = EmittedEvent.sink(event -> {
            if (sinkIsDown) {
                throw new IOException("the broker is down");
            }
            delivered.add(event.entityId());
        });
        cluster.bootstrap();
        EntityClient<Older> cards = EntityClient.of(Shards.of(cluster.client("web"), cluster.scheduler), Older.class);
        for (int i = 0; i < WAITING_KEYS; i++) {
            cluster.await(cards.call("waits" + i, new Pay()));
        }

        deploy(new Older());
        cluster.await(cards.call("other", new Pay()));
        cluster.stage.runFor(10_000);
        assertThat(delivered).containsExactly("other");

        deploy(new Newer());
        cluster.stage.runFor(10_000);
        assertThat(delivered).hasSize(1 + WAITING_KEYS);
    }

    private void deploy(Entity<State> build) {
        List<String> hosts = List.copyOf(cluster.up());
        hosts.forEach(cluster::crash);
        sinkIsDown = false;
        cluster.machinesOf = id -> Entities.of(build).get();
        hosts.forEach(cluster::start);
    }
}
