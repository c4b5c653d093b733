package io.flotilla.shards;

import static io.flotilla.shards.ShardStage.TIMEOUT;

import io.flotilla.entities.Command;
import io.flotilla.entities.Context;
import io.flotilla.entities.EmittedEvent;
import io.flotilla.entities.Entities;
import io.flotilla.entities.Entity;
import io.flotilla.entities.EntityClient;
import io.flotilla.entities.Event;
import io.flotilla.entities.EventHandlers;
import io.flotilla.entities.Kind;
import io.flotilla.entities.Message;
import io.flotilla.entities.Query;
import io.flotilla.entities.View;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** An entity with two types of event, and the providers that their handlers call on simulated time. */
final class Providers implements AutoCloseable {
    @Kind("job")
    static final class Job extends Entity<Job.State> {
        record State(List<Integer> paid) {}

        record Emit(List<Integer> charges, List<Long> durationsMs) implements Command<Void> {}

        record Get() implements Query<List<Integer>> {}

        record Charge(int number, long ms) implements Event {}

        record Mail(long ms) implements Event {}

        record Paid(int number) implements Message {}

        /** The number 0 stands for a mail. */
        void on(Emit emit, Context<State> job) {
            for (int i = 0; i < emit.charges.size(); i++) {
                long ms = emit.durationsMs.get(i);
                job.emit(emit.charges.get(i) == 0 ? new Mail(ms) : new Charge(emit.charges.get(i), ms));
            }
        }

        void on(Paid paid, Context<State> job) {
            List<Integer> all = new ArrayList<>(job.state().paid);
            all.add(paid.number);
            job.set(new State(all));
        }

        List<Integer> on(Get get, View<State> job) {
            return job.state().paid;
        }
    }

    /** @param number 0 for a mail */
    record Call(String id, int number, String host, long startMs) {}

    final List<Call> calls = new ArrayList<>();
    /** The charges that were called again, or beside another charge of their id. */
    final List<Call> doubled = new ArrayList<>();
    /** By number, when a charge was first called. */
    final Map<Integer, Long> chargedMs = new TreeMap<>();

    private final ShardStage cluster;
    private final BlockingCalls blocking;
    private final List<Call> running = new ArrayList<>();

    Providers(ShardStage cluster, int concurrency) {
        this.cluster = cluster;
        this.blocking = new BlockingCalls(cluster);
        cluster.machines = Entities.of(new Job());
        cluster.sink = EventHandlers.builder()
                .concurrency(concurrency)
                .on(Job.Mail.class, (mail, event) -> call(event, 0, mail.ms))
                .reply(Job.Charge.class, (charge, event) -> {
                    call(event, charge.number, charge.ms);
                    return new Job.Paid(charge.number);
                })
                .build();
    }

    static Job.Emit mail(long ms) {
        return charge(0, ms);
    }

    static Job.Emit charge(int number, long ms) {
        return new Job.Emit(List.of(number), List.of(ms));
    }

    /** Starts the cluster, and lets its leaders settle. */
    EntityClient<Job> start(int groups) {
        cluster.bootstrap();
        cluster.await(cluster.on("h1").resize(groups, TIMEOUT));
        cluster.stage.runFor(15_000);
        return EntityClient.of(Shards.of(cluster.client("web"), cluster.scheduler), Job.class);
    }

    long runningMails() {
        return running.stream().filter(call -> call.number == 0).count();
    }

    String warnings() {
        return cluster.up().stream()
                .flatMap(id -> cluster.service(id).health.warnings().stream())
                .collect(Collectors.joining("\n"));
    }

    @Override
    public void close() {
        blocking.close();
        cluster.close();
    }

    private void call(EmittedEvent event, int number, long ms) {
        Call call = new Call(event.entityId(), number, blocking.host(), cluster.stage.nowMs());
        if (number != 0
                && (chargedMs.putIfAbsent(number, call.startMs) != null
                        || running.stream().anyMatch(other -> other.id.equals(call.id)))) {
            doubled.add(call);
        }
        calls.add(call);
        running.add(call);
        blocking.block(ms);
        running.remove(call);
    }
}
