package io.flotilla.example.ledger.demo;

import io.flotilla.example.ledger.Book;
import io.flotilla.example.ledger.Statement;
import io.flotilla.example.ledger.Transfer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/** Compares account statements with the transfers that were acknowledged to clients. Thread safe. */
final class Audit {
    private final Map<Long, List<Transfer>> ackedByBook = new HashMap<>();
    private final Set<Long> lost = new HashSet<>();
    private final Set<Long> appliedTwice = new HashSet<>();
    private long acked;
    private long retried;
    private long statements;
    private long wrongStatements;

    /**
     * The totals of a run.
     *
     * @param acked transfers that were acknowledged
     * @param retried those of them whose ticket was submitted again after a failure
     * @param lost those missing from a statement
     * @param appliedTwice those listed more than once in a statement
     * @param statements statements checked
     * @param wrongStatements statements with a wrong balance, or a missing, repeated or unknown transfer
     */
    record Report(long acked, long retried, long lost, long appliedTwice, long statements, long wrongStatements) {
        /** A run without retries does not pass, because it says nothing about duplicates. */
        boolean passed() {
            return retried > 0 && statements > 0 && wrongStatements == 0;
        }

        String toJson() {
            return String.format(
                    Locale.ROOT,
                    "{\"acked\":%d,\"retried\":%d,\"lost\":%d,\"applied_twice\":%d,"
                            + "\"statements\":%d,\"wrong_statements\":%d}",
                    acked,
                    retried,
                    lost,
                    appliedTwice,
                    statements,
                    wrongStatements);
        }
    }

    synchronized void onAcknowledged(long book, Transfer transfer, boolean wasRetried) {
        ackedByBook.computeIfAbsent(book, id -> new ArrayList<>()).add(transfer);
        acked++;
        retried += wasRetried ? 1 : 0;
    }

    /** Checks a full statement. No transfer of its book may be in flight. */
    synchronized void check(long book, int account, Statement statement) {
        Map<Long, Integer> listed = new HashMap<>();
        statement.transferIds().forEach(id -> listed.merge(id, 1, Integer::sum));
        long balance = Book.OPENING_CENTS;
        boolean wrong = false;
        for (Transfer transfer : ackedByBook.getOrDefault(book, List.of())) {
            if (transfer.from() != account && transfer.to() != account) {
                continue;
            }
            balance += transfer.to() == account ? transfer.cents() : -transfer.cents();
            Integer count = listed.remove(transfer.id());
            if (count == null || count > 1) {
                (count == null ? lost : appliedTwice).add(transfer.id());
                wrong = true;
            }
        }
        statements++;
        if (wrong || !listed.isEmpty() || balance != statement.balanceCents()) {
            wrongStatements++;
        }
    }

    synchronized Report report() {
        return new Report(acked, retried, lost.size(), appliedTwice.size(), statements, wrongStatements);
    }
}
