package io.flotilla.integration.manual;

import static io.flotilla.Blocking.await;

import io.flotilla.ClusterClient;
import io.flotilla.GroupClient;
import io.flotilla.LogEntry;
import io.flotilla.LogPosition;
import io.flotilla.ReplicaResolver;
import io.flotilla.config.GroupConfig;
import io.flotilla.server.ServerSettings;
import io.flotilla.shards.ShardServer;
import io.flotilla.shards.ShardService;
import io.flotilla.shards.Shards;
import io.flotilla.shards.VersionedCommand;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.StateMachine;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.TimedStateMachine;
import io.flotilla.transport.ClientEnvironment;
import io.flotilla.transport.NettyTransport;
import io.flotilla.transport.NettyTransportConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Flow;
import org.jspecify.annotations.Nullable;

/** The manual's blocks of code that no example has, so that they are compiled. */
@SuppressWarnings({"MissingOverride", "UnusedVariable", "SameNameButDifferent"}) // the pages keep their code short
final class ManualBlocks {
    private ManualBlocks() {}

    static void call(byte[] key, byte[] command, Duration timeout) {
        try (var client = ClusterClient.connect(ClientEnvironment.load().build())) {
            Shards counters = Shards.of(client);
            counters.propose(key, command, timeout).join();
        }
    }

    static void connect(Path ca, Path webCertificate, Path webKey) {
        var transport = NettyTransport.factory(NettyTransportConfig.mutualTls(ca, webCertificate, webKey));
        var client = ClusterClient.connect("orders", List.of("a:7001", "b:7001"), transport);
    }

    static void upgrade(ServerSettings settings, ShardService service) {
        ShardServer.builder(settings, service)
                .host(config -> config.applicationVersion(1))
                .start();
    }

    static void subscribe(ClusterClient client, Duration timeout) throws InterruptedException {
        LogPosition from = await(client.endPosition(1, timeout)); // from now; or LogPosition.fromBytes(stored)
        client.subscribe(1, from).subscribe(new Flow.Subscriber<LogEntry>() {
            public void onSubscribe(Flow.Subscription subscription) {
                subscription.request(Long.MAX_VALUE);
            }

            public void onNext(LogEntry entry) {
                System.out.println(entry.index());
            }

            public void onError(Throwable cause) {
                cause.printStackTrace();
            }

            public void onComplete() {} // never called
        });
    }

    record Job() {}

    record Pop() {}

    record UntilNotEmpty() {}

    record Head(@Nullable Job job) {}

    static Job take(GroupClient<Pop, UntilNotEmpty, Head> queue, Duration timeout) throws InterruptedException {
        Job job = null;
        while (job == null) {
            await(queue.read(new UntilNotEmpty(), timeout));
            job = await(queue.propose(new Pop(), timeout)).result().job(); // null if another caller came first
        }
        return job;
    }

    static void retain(StateMachineFactory factory) {
        ReplicaResolver retaining = new ReplicaResolver() { // pass it to ClusterServer.builder
                    public StateMachineFactory factory(long group) {
                        return factory;
                    }

                    public GroupConfig settings(GroupConfig defaults) {
                        return defaults.withRetainLogBytes(64L << 20);
                    }
                };
    }

    /** The commands of a typed service. */
    interface Typed {
        interface Command {}

        record Cancel(String reason) implements Command, VersionedCommand {
            public int applicationVersion() {
                return 1;
            }
        }
    }
}

@SuppressWarnings({"MissingOverride", "SameNameButDifferent"}) // as above
abstract class ExpiringLock implements StateMachine, TimedStateMachine {
    long nowMs;
    long expiresMs = NO_DEADLINE;

    public Result update(Command command) {
        nowMs = command.timeMs();
        boolean free = expiresMs == NO_DEADLINE || expiresMs <= nowMs;
        expiresMs = free ? nowMs + 30_000 : expiresMs;
        return Result.of(free ? 1 : 0);
    }

    public void onTimer(Command timer) {
        nowMs = timer.timeMs();
        expiresMs = expiresMs <= nowMs ? NO_DEADLINE : expiresMs;
    }

    public long lastTimeMs() {
        return nowMs;
    }

    public long nextDeadlineMs() {
        return expiresMs;
    }
}
