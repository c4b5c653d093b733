package io.flotilla.shards.testkit;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.entities.Entities;
import io.flotilla.entities.EntityClient;
import io.flotilla.shards.InMemoryShards;
import io.flotilla.shards.PartitionMachine;
import io.flotilla.shards.ShardService;
import io.flotilla.shards.testkit.Account.Balance;
import io.flotilla.shards.testkit.Account.Close;
import io.flotilla.shards.testkit.Account.Deposit;
import io.flotilla.shards.testkit.Account.Receipt;
import io.flotilla.shards.testkit.Account.Transfer;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The bank as entities, in all three test kits. */
@Tag("slow")
class AccountTest {
    private static final Entities BANK = Entities.of(new Account());

    @Test
    void transferToAClosedAccountReturns() {
        InMemoryShards memory = InMemoryShards.of(BANK);
        var accounts = EntityClient.of(memory.shards(), Account.class);
        accounts.call("ada", new Deposit(100)).join();
        accounts.call("eve", new Close()).join();

        accounts.call("ada", "request-1", new Transfer("bob", 30)).join();
        accounts.call("ada", "request-2", new Transfer("eve", 50)).join();
        memory.deliverMessages();

        assertThat(accounts.query("ada", new Balance()).join()).isEqualTo(70);
        assertThat(accounts.query("bob", new Balance()).join()).isEqualTo(30);
    }

    @Test
    void simulationKeepsTheTotal() {
        ShardSimulation.Summary summary = ShardSimulation.of(BANK, (shards, random) -> {
                    var accounts = EntityClient.of(shards, Account.class);
                    return accounts.call("a0", "opening", new Deposit(1_000))
                            .thenCompose(any ->
                                    accounts.call("a" + random.nextInt(8), new Transfer("a" + random.nextInt(8), 10)));
                })
                .check(shards -> IntStream.range(0, 8)
                        .mapToObj(i -> EntityClient.of(shards, Account.class).query("a" + i, new Balance()))
                        .reduce((sum, next) -> sum.thenCombine(next, Long::sum))
                        .orElseThrow()
                        .thenAccept(total -> assertThat(total).isEqualTo(1_000)))
                .run(1);

        assertThat(summary.succeededCalls()).isGreaterThan(100);
    }

    @Test
    void simulationReportsABugInAMessage() {
        ShardSimulation overflow = ShardSimulation.of(BANK, (shards, random) -> {
            var accounts = EntityClient.of(shards, Account.class);
            return accounts.call("rich", "opening", new Deposit(Long.MAX_VALUE))
                    .thenCompose(any -> accounts.call("ada", new Deposit(1)))
                    .thenCompose(any -> accounts.call("ada", new Transfer("rich", 1)));
        });

        assertThatThrownBy(() -> overflow.run(1))
                .hasMessageContaining("a message of key \"account/rich\" threw java.lang.ArithmeticException");
    }

    @Test
    void serversKeepARandomIdSurviveABugAndRefuseAStateMachine() {
        AtomicReference<Supplier<? extends PartitionMachine>> build = new AtomicReference<>(BANK);
        try (var cluster = LocalCluster.start(
                3,
                stores -> ShardService.builder(stores, requireNonNull(build.get()))
                        .build())) {
            var accounts = EntityClient.of(cluster.shards(), Account.class);
            accounts.call("ada", new Deposit(Long.MAX_VALUE)).join();
            Receipt receipt =
                    accounts.call("ada", "request-1", new Transfer("bob", 30)).join();
            assertThatThrownBy(accounts.call("ada", new Deposit(100))::join)
                    .hasCauseInstanceOf(FlotillaException.CallFailed.class);

            build.set(Bank::new);
            assertThatThrownBy(() -> cluster.restart("s1"))
                    .isInstanceOf(FlotillaException.BadDirectory.class)
                    .hasMessageContaining("created with entities");

            build.set(BANK);
            for (String id : cluster.ids()) {
                cluster.restart(id).ready(Duration.ofMinutes(1)).join();
                assertThat(accounts.call("ada", "request-1", new Transfer("bob", 30))
                                .join())
                        .isEqualTo(receipt);
            }
            Awaitility.await().until(() -> accounts.query("bob", new Balance()).join() == 30);
        }
    }
}
