package io.flotilla.example.orders.demo;

import io.flotilla.FlotillaException;
import io.flotilla.entities.EntityClient;
import io.flotilla.example.infrastructure.Hosts;
import io.flotilla.example.orders.Order;
import io.flotilla.example.orders.Order.Pay;
import io.flotilla.example.orders.Order.Place;
import io.flotilla.example.orders.Order.State;
import io.flotilla.example.orders.Order.Status;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

/** Places orders, pays two of three, and remembers the answers. Thread safe. */
final class Customers {
    static final List<String> NAMES = List.of("ada", "bob", "cyd", "dan", "eve");
    static final String ITEM = "tea";

    private static final int THREADS = 8;
    private static final long PAUSE_NS = 50_000_000;
    private static final Duration ATTEMPT = Duration.ofSeconds(2);

    /**
     * @param startNs before the first attempt to place it
     * @param placed the answer to that command
     * @param paid whether a payment was accepted. One can come too late
     */
    record Purchase(String key, Place place, long startNs, State placed, boolean paid) {}

    private final EntityClient<Order> service;
    private final Queue<Purchase> orders = new ConcurrentLinkedQueue<>();
    private final AtomicInteger next = new AtomicInteger();
    private final List<CompletableFuture<?>> running;
    private volatile boolean stopped;

    /** Starts ordering. */
    Customers(EntityClient<Order> service) {
        this.service = service.withTimeout(ATTEMPT);
        this.running = IntStream.range(0, THREADS)
                .<CompletableFuture<?>>mapToObj(
                        i -> CompletableFuture.runAsync(this::keepOrdering, Customers::onDaemon))
                .toList();
    }

    int count() {
        return orders.size();
    }

    /** Waits until this many further orders are answered. */
    void awaitMore(int more) {
        for (int wanted = count() + more; count() < wanted; LockSupport.parkNanos(PAUSE_NS)) {
            running.forEach(each -> each.getNow(null)); // throws if a customer has given up
        }
    }

    /** Returns all orders, once their calls have ended. */
    List<Purchase> stop() {
        stopped = true;
        running.forEach(CompletableFuture::join);
        return List.copyOf(orders);
    }

    private void keepOrdering() {
        while (!stopped) {
            int number = next.getAndIncrement();
            String key = "order-" + number;
            Place place = new Place(NAMES.get(number % NAMES.size()), ITEM, 1 + number % 4);
            long startNs = System.nanoTime();
            // The request id makes it safe to repeat a command after any failure.
            State placed = Hosts.retry(() -> service.call(key, "place", place).join());
            boolean paid = number % 3 > 0 && pay(key);
            orders.add(new Purchase(key, place, startNs, placed, paid));
            LockSupport.parkNanos(PAUSE_NS);
        }
    }

    /** Returns false if the order has expired first. */
    private boolean pay(String key) {
        return Hosts.retry(() -> service.call(key, "pay", new Pay())
                .thenApply(order -> order.status() == Status.PAID)
                .exceptionallyCompose(failure -> failure.getCause() instanceof FlotillaException.Rejected
                        ? CompletableFuture.completedFuture(false)
                        : CompletableFuture.failedFuture(failure))
                .join());
    }

    private static void onDaemon(Runnable task) {
        Thread thread = new Thread(task, "customer");
        thread.setDaemon(true);
        thread.start();
    }
}
