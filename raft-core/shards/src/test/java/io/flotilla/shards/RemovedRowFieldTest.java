package io.flotilla.shards;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.entities.Command;
import io.flotilla.entities.Context;
import io.flotilla.entities.Entities;
import io.flotilla.entities.Entity;
import io.flotilla.entities.EntityClient;
import io.flotilla.entities.Kind;
import io.flotilla.entities.Rows;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A program that has removed a field of a row without an annotation, which works on release 0.10. */
@SuppressWarnings("SameNameButDifferent") // each build has its own version of the same record
class RemovedRowFieldTest extends ShardFaults {
    record State(int total) {}

    record Add() implements Command<Void> {}

    record Checkout() implements Command<Integer> {}

    @Kind("cart")
    static final class First extends Entity<State> {
        record Line(int cents, boolean giftWrap) {}

        static final Rows<Line> LINES = Rows.of("lines", Line.class);

        void on(Add add, Context<State> cart) {
            cart.put(LINES, "tea", new Line(300, false));
        }
    }

    @Kind("cart")
    static final class Second extends Entity<State> {
        record Line(int cents) {}

        static final Rows<Line> LINES = Rows.of("lines", Line.class);

        int on(Checkout checkout, Context<State> cart) {
            return cart.set(new State(cart.get(LINES, "tea").orElseThrow().cents)).total;
        }
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void commandThatWritesNoRowMayReadOne() {
        cluster.machines = Entities.of(new First());
        cluster.bootstrap().stage.runFor(10_000);
        Shards shards = Shards.of(cluster.client("web"), cluster.scheduler);
        cluster.await(EntityClient.of(shards, First.class).call("a", new Add()));
        cluster.machines = Entities.of(new Second());
        for (String id : ShardStage.HOSTS) {
            cluster.crash(id);
            cluster.start(id);
            cluster.stage.runFor(3_000);
        }

        assertThat(cluster.await(EntityClient.of(shards, Second.class).call("a", new Checkout())))
                .isEqualTo(300);
    }
}
