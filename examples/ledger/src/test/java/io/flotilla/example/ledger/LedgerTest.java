package io.flotilla.example.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.client.SessionCommand;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LedgerTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @TempDir
    Path directory;

    private Ledger open(String hostId) {
        return new Ledger(hostId, directory.resolve(hostId));
    }

    @Test
    void ticketIsExecutedOnceAcrossAMoveASnapshotAndARestart() {
        var expected = new Statement(Book.OPENING_CENTS - 25, List.of(7L));
        SessionCommand ticket;
        try (Ledger a = open("a");
                Ledger b = open("b")) {
            var addresses = Map.of("a", a.host().localAddress(), "b", b.host().localAddress());
            a.host().setAddresses(addresses);
            b.host().setAddresses(addresses);
            a.create(1, List.of("a")).join();
            ticket = a.prepare(1, new Transfer(7, 0, 1, 25)).join();
            assertThat(a.submit(ticket, TIMEOUT).join()).contains(expected);
            a.move(1, List.of("b")).join();
            assertThat(b.statement(1, 0).join()).isEqualTo(expected);
            b.host().snapshot(1, TIMEOUT).join();
        }

        try (Ledger b = open("b")) {
            assertThat(b.submit(ticket, TIMEOUT).join())
                    .as("snapshots do not keep results")
                    .isEmpty();
            assertThat(b.statement(1, 0).join()).isEqualTo(expected);
            b.destroy(1).join();
            assertThatThrownBy(() -> b.submit(ticket, TIMEOUT).join())
                    .hasCauseInstanceOf(FlotillaException.GroupDestroyed.class);
        }
    }

    @Test
    void badRequestsChangeNothing() {
        try (Ledger ledger = open("a")) {
            assertThatThrownBy(() -> ledger.prepare(1, new Transfer(1, 0, 1, 1)).join())
                    .hasCauseInstanceOf(FlotillaException.UnknownGroup.class);
            ledger.create(1, List.of("a")).join();
            for (Transfer bad : List.of(
                    new Transfer(1, -1, 0, 1),
                    new Transfer(2, 0, Book.ACCOUNTS, 1),
                    new Transfer(3, 0, 0, 1),
                    new Transfer(4, 0, 1, 0),
                    new Transfer(5, 0, 1, Book.OPENING_CENTS + 1))) {
                assertThat(ledger.submit(ledger.prepare(1, bad).join(), TIMEOUT).join())
                        .contains(Statement.REJECTED);
            }
            assertThatThrownBy(() -> ledger.statement(1, -1).join())
                    .hasCauseInstanceOf(FlotillaException.LookupFailed.class);
            assertThat(ledger.statement(1, 0).join()).isEqualTo(new Statement(Book.OPENING_CENTS, List.of()));
        }
    }
}
