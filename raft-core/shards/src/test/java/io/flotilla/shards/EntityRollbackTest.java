package io.flotilla.shards;

import static io.flotilla.shards.ShardStage.HOSTS;
import static io.flotilla.shards.ShardStage.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException.Rejected;
import io.flotilla.entities.Command;
import io.flotilla.entities.Context;
import io.flotilla.entities.Entities;
import io.flotilla.entities.Entity;
import io.flotilla.entities.EntityClient;
import io.flotilla.entities.Kind;
import io.flotilla.entities.Message;
import io.flotilla.entities.Query;
import io.flotilla.entities.Returned;
import io.flotilla.entities.View;
import io.flotilla.shards.operator.ShardInspector;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Builds that lack what another build has stored, on simulated hosts. */
@Tag("slow")
class EntityRollbackTest extends ShardFaults {
    private static final int KEYS = 300;

    record State(int refunds) {}

    record Pay() implements Command<Void> {}

    record Plan() implements Command<Void> {}

    record Get() implements Query<Integer> {}

    record Credit() implements Message {}

    record Remind() implements Message {}

    record RemindAgain() implements Message {}

    @Kind("account")
    static class Older extends Entity<State> {
        void on(Pay pay, Context<State> account) {
            account.send(Older.class, "closed", new Credit());
        }

        void on(Credit credit, Context<State> account) {
            throw new Rejected("closed");
        }

        int on(Get get, View<State> account) {
            return account.state().refunds;
        }
    }

    @Kind("account")
    final class Newer extends Older {
        void on(Returned<Credit> returned, Context<State> account) {
            if (account.id().equals("refuses")) {
                refusals++;
                throw new Rejected("no");
            } else if (account.id().equals("fails") && ++failures < 3) {
                throw new IllegalStateException("a passing bug");
            }
            account.set(new State(account.state().refunds + 1));
        }

        void on(Plan plan, Context<State> account) {
            boolean isOther = account.id().equals("other");
            account.setTimer("named", isOther ? new RemindAgain() : new Remind(), Duration.ofMinutes(1));
        }

        void on(Remind remind, Context<State> account) {}

        void on(RemindAgain remind, Context<State> account) {}
    }

    private int refusals;
    private int failures;

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void laterBuildTakesBackEachKeptMessageOnceAlsoDuringAResize() {
        EntityClient<Newer> accounts = start(new Older());
        IntStream.range(0, KEYS)
                .mapToObj(i -> accounts.call("k" + i, new Pay()))
                .toList()
                .forEach(cluster::await);
        cluster.await(accounts.call("refuses", new Pay()));
        cluster.await(accounts.call("fails", new Pay()));
        cluster.stage.runFor(3_000);
        assertThat(sum(ShardStatus.Hidden::returnedMessages)).isEqualTo(KEYS + 2);

        cluster.await(cluster.on("h1").startResize(4, TIMEOUT));
        deploy(new Newer());
        deploy(new Newer());

        assertThat(IntStream.range(0, KEYS).mapToObj(i -> cluster.await(accounts.query("k" + i, new Get()))))
                .containsOnly(1);
        assertThat(cluster.await(accounts.query("fails", new Get()))).isOne();
        assertThat(refusals).isOne();
        assertThat(sum(ShardStatus.Hidden::returnedMessages)).isOne();
    }

    @Test
    void failedTimersOfOneTypeAreCountedAndSkippedTogether() {
        EntityClient<Newer> accounts = start(new Newer());
        IntStream.range(0, KEYS)
                .mapToObj(i -> accounts.call("k" + i, new Plan()))
                .toList()
                .forEach(cluster::await);
        cluster.await(accounts.call("other", new Plan()));
        deploy(new Older());
        cluster.stage.runFor(60_000);
        assertThat(cluster.awaitSettled().warnings().toString())
                .containsPattern("1[0-9][0-9] keys have a failed timer");

        ShardInspector inspector = ShardInspector.of(cluster.client("ops"), cluster.scheduler);
        assertThat(cluster.await(inspector.countFailedTimers("accounts/Remind", TIMEOUT)))
                .isZero();
        assertThat(cluster.await(inspector.countFailedTimers("account/Remind", TIMEOUT)))
                .isEqualTo(KEYS);
        assertThat(cluster.await(inspector.skipFailedTimers("account/Remind", TIMEOUT)))
                .isEqualTo(KEYS);
        assertThat(sum(ShardStatus.Hidden::timers)).isOne();
    }

    @Test
    void buildWithAStateMachineHandsOverItsLeadership() {
        EntityClient<Newer> accounts = start(new Older());
        pin(Map.of(FIRST, HOSTS.subList(0, 3)));
        cluster.machinesOf = id -> id.equals("h1") ? new Lists() : cluster.machines.get();
        cluster.crash("h1");
        cluster.start("h1");
        cluster.stage.runFor(5_000);

        for (int i = 0; i < 10; i++) {
            var unused = host("h1").transferLeadership(FIRST, "h1", ShardRun.SHORT);
            cluster.stage.runFor(10_000);
            assertThat(host("h2").leader(FIRST).hostId()).isIn("h2", "h3");
        }
        IntStream.range(0, 20)
                .forEach(i -> assertThat(cluster.await(accounts.query("k" + i, new Get())))
                        .isZero());
    }

    private EntityClient<Newer> start(Entity<?> build) {
        cluster.machines = Entities.of(build);
        cluster.bootstrap().stage.runFor(10_000);
        return EntityClient.of(Shards.of(cluster.client("web"), cluster.scheduler), Newer.class);
    }

    private void deploy(Entity<?> build) {
        cluster.machines = Entities.of(build);
        for (String id : HOSTS) {
            cluster.crash(id);
            cluster.start(id);
            cluster.stage.runFor(3_000);
        }
        cluster.stage.runFor(15_000);
    }

    private long sum(ToLongFunction<ShardStatus.Hidden> count) {
        return cluster.awaitSettled().groups().stream()
                .mapToLong(group -> count.applyAsLong(Objects.requireNonNull(group.hidden())))
                .sum();
    }
}
