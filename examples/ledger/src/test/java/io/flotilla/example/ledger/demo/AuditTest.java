package io.flotilla.example.ledger.demo;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.SessionCommand;
import io.flotilla.example.infrastructure.Hosts;
import io.flotilla.example.ledger.Book;
import io.flotilla.example.ledger.Ledger;
import io.flotilla.example.ledger.Transfer;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Causes each kind of error in a real ledger, and checks that the audit reports it. */
@Tag("slow")
class AuditTest {
    private static final Transfer TRANSFER = new Transfer(7, 0, 1, 25);

    private final Audit audit = new Audit();
    private Ledger ledger;

    @BeforeEach
    void open(@TempDir Path directory) {
        ledger = new Ledger("h1", directory);
        ledger.create(1, List.of("h1")).join();
        audit.onAcknowledged(1, TRANSFER, true);
    }

    @AfterEach
    void close() {
        ledger.close();
    }

    @Test
    void repeatedTicketPasses() {
        ledger.submit(execute(TRANSFER), Hosts.TIMEOUT).join();

        assertThat(report().toJson()).startsWith("{\"acked\":1,\"retried\":1,\"lost\":0,\"applied_twice\":0,");
        assertThat(audit.report().passed()).isTrue();
    }

    @Test
    void lostTransfersAreFoundEvenIfTheBalancesMatch() {
        audit.onAcknowledged(1, new Transfer(8, 1, 0, 25), false);

        assertFails(2, 0);
    }

    @Test
    void retryWithANewTicketIsFoundAsAppliedTwice() {
        execute(TRANSFER);
        execute(TRANSFER);

        assertFails(0, 1);
    }

    @Test
    void wrongAmountIsFound() {
        execute(new Transfer(7, 0, 1, 26));

        assertFails(0, 0);
    }

    @Test
    void unknownTransfersAreFoundEvenIfTheBalancesMatch() {
        List.of(TRANSFER, new Transfer(8, 0, 1, 5), new Transfer(9, 1, 0, 5)).forEach(this::execute);

        assertFails(0, 0);
    }

    private SessionCommand execute(Transfer transfer) {
        SessionCommand ticket = ledger.prepare(1, transfer).join();
        ledger.submit(ticket, Hosts.TIMEOUT).join();
        return ticket;
    }

    private Audit.Report report() {
        for (int account = 0; account < Book.ACCOUNTS; account++) {
            audit.check(1, account, ledger.statement(1, account).join());
        }
        return audit.report();
    }

    private void assertFails(long lost, long appliedTwice) {
        Audit.Report report = report();
        assertThat(report.lost()).isEqualTo(lost);
        assertThat(report.appliedTwice()).isEqualTo(appliedTwice);
        assertThat(report.wrongStatements()).isEqualTo(2);
        assertThat(report.passed()).isFalse();
    }
}
