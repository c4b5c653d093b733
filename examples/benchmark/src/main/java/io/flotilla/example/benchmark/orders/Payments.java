package io.flotilla.example.benchmark.orders;

import io.flotilla.entities.Command;
import io.flotilla.entities.Context;
import io.flotilla.entities.Entity;
import io.flotilla.entities.EntityClient;
import io.flotilla.entities.Event;
import io.flotilla.entities.EventHandlers;
import io.flotilla.entities.Kind;
import io.flotilla.entities.Message;
import io.flotilla.entities.Query;
import io.flotilla.entities.View;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/** Measures event handlers: payments through a slow provider, during a rolling restart, and beside a hung provider. */
final class Payments {
    private static final int COUNT = 500;
    private static final long PROVIDER_MS = 1_000;

    private static final int RESTART_IDS = 100;
    private static final long RESTART_CALL_MS = 2_000;

    private static final int HUNG_IDS = 600;
    private static final int QUICK_PER_SECOND = 50;
    private static final int QUICK_SECONDS = Integer.getInteger("seconds", 10);
    private static final long POLL_MS = 10;

    @Kind("payment")
    static final class Payment extends Entity<Payment.State> {
        record State(int replies) {}

        record Pay(long providerMs, boolean logged) implements Command<Void> {}

        record Notify() implements Command<Void> {}

        record Get() implements Query<State> {}

        record Charge(long providerMs, boolean logged) implements Event {}

        record Mail() implements Event {}

        record Paid() implements Message {}

        void on(Pay pay, Context<State> payment) {
            payment.emit(new Charge(pay.providerMs, pay.logged));
        }

        void on(Notify notify, Context<State> payment) {
            payment.emit(new Mail());
        }

        void on(Paid paid, Context<State> payment) {
            payment.set(new State(payment.state().replies + 1));
        }

        State on(Get get, View<State> payment) {
            return payment.state();
        }
    }

    private final Shop shop;
    private final CallLog log;
    private final EntityClient<Payment> payments;
    private final ScheduledExecutorService timer;

    private Payments(Shop shop, CallLog log, ScheduledExecutorService timer) {
        this.shop = shop;
        this.log = log;
        this.timer = timer;
        this.payments = EntityClient.of(shop.load.shards, Payment.class).withTimeout(Load.TIMEOUT);
    }

    static EventHandlers handlers(CallLog log) {
        return EventHandlers.builder()
                .reply(Payment.Charge.class, (charge, event) -> {
                    if (charge.logged) {
                        log.onStart(event.entityId(), event.id());
                    }
                    Thread.sleep(charge.providerMs);
                    if (charge.logged) {
                        log.onEnd(event.entityId(), event.id());
                    }
                    return new Payment.Paid();
                })
                .on(Payment.Mail.class, (mail, event) -> new Semaphore(0).acquireUninterruptibly())
                .build();
    }

    /** Starts three servers, and prints a line of JSON for each measurement. The hung calls never end, so are last. */
    static void run(Path directory) throws IOException, InterruptedException {
        CallLog log = new CallLog(directory.resolve("calls.log").toAbsolutePath());
        ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
        try (Shop shop = new Shop(directory, true, 0, "-D" + ShopServer.PAYMENTS + "=" + log.file())) {
            Payments all = new Payments(shop, log, timer);
            System.out.println("{\"bench\":\"payments\"," + all.slowProvider() + "}");
            System.out.println("{\"bench\":\"payments-restart\"," + all.rollingRestart() + "}");
            System.out.println("{\"bench\":\"payments-beside-hung\"," + all.besideHungProvider() + "}");
        } finally {
            timer.shutdownNow();
        }
    }

    /** From the first command to the last reply. */
    private String slowProvider() {
        long startNs = System.nanoTime();
        send("p", COUNT, new Payment.Pay(PROVIDER_MS, false)).join();
        awaitReplies();
        long ms = (System.nanoTime() - startNs) / 1_000_000;
        long paidOnce = IntStream.range(0, COUNT)
                .filter(i -> payments.query("p" + i, new Payment.Get()).join().replies == 1)
                .count();
        return "\"payments\":" + COUNT + ",\"paid_once\":" + paidOnce + ",\"ms\":" + ms;
    }

    /** Each id emits an event whenever its last call could have ended, so that calls run at each change of leader. */
    private String rollingRestart() throws IOException, InterruptedException {
        Queue<CompletableFuture<?>> sent = new ConcurrentLinkedQueue<>();
        Future<?> load = timer.scheduleAtFixedRate(
                () -> sent.add(send("r", RESTART_IDS, new Payment.Pay(RESTART_CALL_MS, true))),
                0,
                RESTART_CALL_MS * 5 / 4,
                TimeUnit.MILLISECONDS);
        long startNs = System.nanoTime();
        Thread.sleep(RESTART_CALL_MS / 2);
        shop.restartInTurn();
        long ms = (System.nanoTime() - startNs) / 1_000_000;
        load.cancel(false);
        sent.forEach(CompletableFuture::join);
        awaitReplies();
        return "\"ids\":" + RESTART_IDS + "," + log.summarize() + ",\"restart_ms\":" + ms;
    }

    /** The payments without a hung provider also warm up the servers, which have just restarted. */
    private String besideHungProvider() throws InterruptedException {
        String alone = quickPayments("alone");
        shop.awaitSteadyLeaders(); // a change of leader would wait for the hung calls
        send("hung", HUNG_IDS, new Payment.Notify()).join();
        return "\"hung_ids\":" + HUNG_IDS + "," + quickPayments("beside") + ",\"cold_without_hung_ids\":{" + alone
                + "}";
    }

    /** From each command until a query shows its reply, without the first second. */
    private String quickPayments(String prefix) throws InterruptedException {
        List<CompletableFuture<Long>> delays = new ArrayList<>();
        long startNs = System.nanoTime();
        for (int i = 0; i < (1 + QUICK_SECONDS) * QUICK_PER_SECOND; i++) {
            long dueNs = startNs + i * 1_000_000_000L / QUICK_PER_SECOND;
            TimeUnit.NANOSECONDS.sleep(dueNs - System.nanoTime());
            String id = prefix + i;
            delays.add(payments.call(id, new Payment.Pay(0, false)).thenCompose(any -> msUntilPaid(id, dueNs)));
        }
        long[] ms = delays.stream()
                .skip(QUICK_PER_SECOND)
                .mapToLong(CompletableFuture::join)
                .sorted()
                .toArray();
        return "\"payments\":" + ms.length + ",\"p50_ms\":" + ms[ms.length / 2] + ",\"p99_ms\":"
                + ms[ms.length * 99 / 100] + ",\"max_ms\":" + ms[ms.length - 1];
    }

    private CompletableFuture<Long> msUntilPaid(String id, long sinceNs) {
        return payments.query(id, new Payment.Get()).thenCompose(state -> {
            long ms = (System.nanoTime() - sinceNs) / 1_000_000;
            if (state.replies > 0) {
                return CompletableFuture.completedFuture(ms);
            } else if (ms > Load.TIMEOUT.toMillis()) {
                throw new IllegalStateException("the payment " + id + " has no reply after " + ms + " ms");
            }
            // The pause grows, so that the queries for late replies do not overload the servers.
            Executor later = CompletableFuture.delayedExecutor(POLL_MS + ms / 10, TimeUnit.MILLISECONDS, timer);
            return CompletableFuture.completedFuture(id).thenComposeAsync(any -> msUntilPaid(id, sinceNs), later);
        });
    }

    private CompletableFuture<?> send(String prefix, int ids, Command<Void> command) {
        return CompletableFuture.allOf(IntStream.range(0, ids)
                .mapToObj(i -> payments.call(prefix + i, command))
                .toArray(CompletableFuture[]::new));
    }

    private void awaitReplies() {
        shop.load.awaitZero(hidden -> hidden.events() + hidden.messages());
    }
}
