package io.flotilla.shards.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.shards.InMemoryShards;
import io.flotilla.shards.TypedShards;
import io.flotilla.shards.testkit.Bank.Answer;
import io.flotilla.shards.testkit.Bank.Command;
import io.flotilla.shards.testkit.Bank.Credit;
import io.flotilla.shards.testkit.Bank.Deposit;
import io.flotilla.shards.testkit.Bank.Get;
import io.flotilla.shards.testkit.Bank.Transfer;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class BankTest {
    private final Duration timeout = Duration.ofSeconds(10);
    private final InMemoryShards memory = InMemoryShards.of(new Bank());
    private final TypedShards<Command, Get, Answer> bank = TypedShards.of(memory.shards(), Bank.CODEC);

    @BeforeEach
    void deposit() {
        bank.propose("ada", new Deposit(100), timeout).join();
    }

    @Test
    void repeatedTransferMovesItsAmountOnce() {
        for (int attempt = 0; attempt < 2; attempt++) {
            bank.propose("ada", "request-1", new Transfer("bob", 30), timeout).join(); // safe to repeat
        }

        assertBalances(70, 30);
    }

    @Test
    void refusedTransferIsNotAnsweredLikeAPaidOne() {
        assertThat(bank.propose("ada", new Transfer("bob", 30), timeout).join()).isEqualTo(new Answer(true, 70));
        assertThat(bank.propose("ada", new Transfer("bob", 500), timeout).join())
                .isEqualTo(new Answer(false, 70));

        assertBalances(70, 30);
    }

    @Test
    void creditFromAClientIsRefused() {
        assertThat(bank.propose("bob", new Credit(-1_000), timeout).join()).isEqualTo(new Answer(false, 0));

        assertBalances(100, 0);
    }

    @Test
    void negativeAmountFromAnUntypedClientIsInvalid() throws Exception {
        String valid = new String(Bank.CODEC.commands().encode(new Transfer("bob", 30)), UTF_8);
        byte[] negative = valid.replace("30", "-30").getBytes(UTF_8);

        assertThatThrownBy(() -> memory.shards()
                        .propose("ada".getBytes(UTF_8), negative, timeout)
                        .join())
                .hasCauseInstanceOf(FlotillaException.InvalidRequest.class);
        assertBalances(100, 0);
    }

    private void assertBalances(long ada, long bob) {
        memory.deliverMessages();
        assertThat(bank.read("ada", new Get(), timeout).join().balance()).isEqualTo(ada);
        assertThat(bank.read("bob", new Get(), timeout).join().balance()).isEqualTo(bob);
    }
}
