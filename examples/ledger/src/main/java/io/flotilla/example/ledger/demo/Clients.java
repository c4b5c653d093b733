package io.flotilla.example.ledger.demo;

import io.flotilla.example.infrastructure.HostProcess;
import io.flotilla.example.infrastructure.Hosts;
import io.flotilla.example.ledger.Book;
import io.flotilla.example.ledger.Transfer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** Threads that send random transfers through random hosts, and repeat each until it is acknowledged. */
final class Clients implements AutoCloseable {
    private static final int THREADS = 32;

    private final Hosts hosts;
    private final Audit audit;
    private final ExecutorService threads = Executors.newFixedThreadPool(THREADS);
    private final AtomicLong lastTransferId = new AtomicLong();
    /** The books that receive new transfers. Guarded by this, as are the fields below. */
    private final List<Long> books = new ArrayList<>();
    /** The book of each transfer in flight. */
    private final List<Long> inFlight = new ArrayList<>();

    private @Nullable RuntimeException failure;

    private record Ticket(HostProcess issuer, String text) {}

    Clients(Hosts hosts, Audit audit) {
        this.hosts = hosts;
        this.audit = audit;
    }

    /** Starts the threads. They end when no book is left. */
    void start() {
        for (int i = 0; i < THREADS; i++) {
            threads.execute(this::run);
        }
    }

    synchronized void add(long book) {
        books.add(book);
    }

    synchronized void remove(Collection<Long> closed) {
        books.removeAll(closed);
    }

    synchronized boolean hasTransfersIn(Collection<Long> some) {
        return !Collections.disjoint(inFlight, some);
    }

    /** Throws if a client has given up on a transfer. */
    synchronized void requireHealthy() {
        if (failure != null) {
            throw new IllegalStateException("a transfer failed permanently", failure);
        }
    }

    private void run() {
        try {
            for (Long book = begin(); book != null; book = begin()) {
                transfer(book);
                synchronized (this) {
                    inFlight.remove(book);
                }
            }
        } catch (RuntimeException e) {
            synchronized (this) {
                failure = e;
            }
        }
    }

    private synchronized @Nullable Long begin() {
        if (books.isEmpty()) {
            return null;
        }
        Long book = books.get(ThreadLocalRandom.current().nextInt(books.size()));
        inFlight.add(book);
        return book;
    }

    private void transfer(long book) {
        ThreadLocalRandom random = ThreadLocalRandom.current();
        int from = random.nextInt(Book.ACCOUNTS);
        int to = (from + random.nextInt(1, Book.ACCOUNTS)) % Book.ACCOUNTS;
        var transfer = new Transfer(lastTransferId.incrementAndGet(), from, to, random.nextLong(1, 100));
        Ticket ticket = Hosts.retry(() -> {
            HostProcess host = hosts.any();
            return new Ticket(host, host.call("prepare", book, transfer.id(), from, to, transfer.cents()));
        });
        var attempts = new AtomicInteger();
        String receipt = Hosts.retry(() -> {
            HostProcess host = attempts.incrementAndGet() == 1 ? ticket.issuer() : hosts.any();
            return host.call("submit", ticket.text());
        });
        // An empty receipt still acknowledges the execution, and the audit checks it like any other.
        if (!receipt.isEmpty()
                && !LedgerServer.parseStatement(receipt).transferIds().equals(List.of(transfer.id()))) {
            throw new IllegalStateException(transfer + " in book " + book + " got a wrong receipt: " + receipt);
        }
        audit.onAcknowledged(book, transfer, attempts.get() > 1);
    }

    @Override
    public synchronized void close() {
        books.clear();
        threads.shutdownNow();
    }
}
