package io.flotilla.example.chaos.coordination;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.example.kv.api.WatchCursor;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Shows that each check passes on a correct history, and fails on a wrong one. */
class ChecksTest {
    private static final String A = Keys.of(0, "account/0");
    private static final String B = Keys.of(0, "account/1");
    private static final String KEY = Keys.of(0, "ttl/1");
    private static final List<Change> ACCOUNTS = List.of(new Change(A, "200 0", 1), new Change(B, "200 0", 1));
    private static final List<Change> TRANSFER = List.of(new Change(A, "190 1", 2), new Change(B, "210 1", 2));
    private static final Change PUT = new Change(KEY, "x", 3);
    private static final Change DELETE = new Change(KEY, null, 4);

    private final Findings findings = new Findings();
    private final ChangeLog log = new ChangeLog();
    private final WatchedCopy copy = newCopy("w");

    @Test
    void aCorrectWatchPassesAndCountsItsRescan() {
        copy.apply(TRANSFER, cursor(2));
        log.acknowledged(PUT);
        copy.onHistoryGone();
        copy.load(new Scan(List.of(TRANSFER.get(0), TRANSFER.get(1), PUT), cursor(3)));
        copy.apply(List.of(DELETE), cursor(4));
        copy.check(TRANSFER);
        assertThat(findings.violations()).isEmpty();
        assertThat(findings.counts()).containsEntry("rescans", 1L).containsEntry("events_skipped_by_rescans", 1L);
    }

    @Test
    void halfATransferFails() {
        Bank.checkTotal(TRANSFER, findings);
        Bank.checkTotal(List.of(TRANSFER.get(0), ACCOUNTS.get(1)), findings);
        assertOnly("the total is 390");
    }

    @Test
    void overlappingHoldersFail() {
        checkThirdHold(new LockHistory.Hold(3, 29, 40));
        assertOnly("overlap");
    }

    @Test
    void aRepeatedTokenFails() {
        checkThirdHold(new LockHistory.Hold(2, 31, 40));
        assertOnly("did not grow");
    }

    @Test
    void anEarlyExpiryFails() {
        Expiries.Lease lease = new Expiries.Lease(KEY, 3, 0, Duration.ofSeconds(1));
        lease.checkAbsentAt(1_000_000_000, findings);
        lease.checkAbsentAt(999_999_999, findings);
        assertOnly("expired early: after 999 ms");
    }

    @Test
    void anExpiryAfterTheTtlWasClearedFails() {
        Expiries.checkKept(PUT, 3, findings);
        Expiries.checkKept(PUT, 0, findings);
        assertOnly("now has revision 0");
    }

    @Test
    void aKeyThatNeverExpiresFails() {
        Expiries.checkAllExpired(List.of(ACCOUNTS.get(0), PUT), findings);
        assertOnly(PUT + " never expired");
    }

    @Test
    void aDuplicateWithinABurstFails() {
        copy.apply(List.of(PUT, PUT), cursor(3));
        assertOnly("duplicate");
    }

    @Test
    void aDuplicateInTheNextBurstFails() {
        copy.apply(List.of(PUT), cursor(3));
        copy.apply(List.of(PUT), cursor(4));
        assertOnly("duplicate");
    }

    @Test
    void reorderedEventsFail() {
        copy.apply(List.of(DELETE, PUT), cursor(4));
        assertOnly("reordered");
    }

    @Test
    void aCursorThatGoesBackFails() {
        copy.apply(List.of(), cursor(0));
        assertOnly("went back");
    }

    @Test
    void aSplitTransactionFails() {
        copy.apply(TRANSFER.subList(0, 1), cursor(2));
        assertOnly("split");
    }

    @Test
    void aSkippedVersionFails() {
        copy.apply(List.of(new Change(A, "190 2", 2), TRANSFER.get(1)), cursor(2));
        assertOnly("not consecutive");
    }

    @Test
    void aRescanDoesNotHideAnAcknowledgedWrite() {
        log.acknowledged(PUT);
        skipEventsAndRescan();
        assertOnly("w missed " + PUT);
    }

    @Test
    void aRescanDoesNotHideAnotherWatchersEvent() {
        newCopy("other").apply(List.of(DELETE), cursor(4));
        skipEventsAndRescan();
        assertOnly("w missed " + DELETE);
    }

    @Test
    void aRescanAfterRecoveryFails() {
        copy.forbidRescans();
        copy.onHistoryGone();
        assertOnly("410");
    }

    @Test
    void aCopyThatDiffersFails() {
        copy.apply(TRANSFER, cursor(2));
        copy.check(ACCOUNTS);
        assertOnly("differs from the store");
    }

    @Test
    void aWatcherWithoutEventsFails() {
        copy.check(ACCOUNTS);
        assertOnly("received no event");
    }

    @Test
    void aRunThatExercisedNothingFails() {
        findings.checkCoverage();
        assertThat(String.join("; ", findings.violations()))
                .contains("no transfers", "no expiries", "no lock_handovers", "no events")
                .doesNotContain("rescans");
    }

    @Test
    void aStreamAppliesOnlyCompleteBurstsAndChecksEventTypes() {
        EventParser parser = new EventParser(copy, findings);
        List.of(
                        "event: delete",
                        "data: {\"key\":\"" + KEY + "\",\"value\":\"x\",\"revision\":3}",
                        "",
                        "id: " + cursor(3))
                .forEach(parser::accept);
        assertThat(copy.differenceFrom(ACCOUNTS)).isEmpty();
        assertThat(parser.accept("")).isNull();
        assertThat(copy.differenceFrom(ACCOUNTS)).containsExactly(PUT);
        assertOnly("wrong type");
    }

    private void skipEventsAndRescan() {
        copy.apply(TRANSFER, cursor(4));
        copy.onHistoryGone();
        copy.load(new Scan(TRANSFER, cursor(9)));
        copy.check(TRANSFER);
    }

    private void checkThirdHold(LockHistory.Hold third) {
        LockHistory history = new LockHistory("lock");
        List.of(third, new LockHistory.Hold(1, 0, 10), new LockHistory.Hold(2, 20, 30))
                .forEach(history::add);
        history.check(findings);
    }

    private WatchedCopy newCopy(String name) {
        WatchedCopy created = new WatchedCopy(name, log, findings);
        created.load(new Scan(ACCOUNTS, cursor(1)));
        return created;
    }

    private static String cursor(long position) {
        return new WatchCursor(1, 0, new long[] {position, 0, 0}).encode();
    }

    private void assertOnly(String violation) {
        assertThat(findings.violations()).singleElement().asString().contains(violation);
    }
}
