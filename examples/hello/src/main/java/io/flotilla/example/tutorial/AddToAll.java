package io.flotilla.example.tutorial;

import static io.flotilla.Blocking.await;

import io.flotilla.NodeHost;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import java.util.stream.LongStream;

/** Adds a fourth host to every group without placement, and restarts the hosts with their original peers. */
public final class AddToAll {
    private static final int GROUPS = 300;
    /** It covers a whole loop, because a call may wait for its turn. */
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private AddToAll() {}

    /** Keeps its data under {@code data} in the working directory. */
    public static void main(String[] args) throws InterruptedException {
        try (NodeHost a = start("a");
                NodeHost b = start("b");
                NodeHost c = start("c");
                NodeHost d = start("d")) {
            forAllGroups(group -> a.groups().create(group, List.of("a", "b", "c"), TIMEOUT));
            forAllGroups(group -> a.groups().addMember(group, "d", Hosts.address("d"), TIMEOUT));
        }
        try (NodeHost a = start("a");
                NodeHost b = start("b");
                NodeHost d = start("d")) {
            forAllGroups(group -> a.propose(group, new byte[] {1}, TIMEOUT));
            var members = await(a.groups().membership(GROUPS, TIMEOUT)).membership();
            System.out.println("voters after the restart: " + members.voters().values());
        }
    }

    private static NodeHost start(String id) {
        var config = Hosts.config("loop", id).resolver(group -> Counter.FACTORY);
        NodeHost host = NodeHost.open(config.build());
        var unused = host.groups().startAllAsync(group -> Counter.FACTORY);
        return host;
    }

    private static void forAllGroups(LongFunction<CompletableFuture<?>> call) throws InterruptedException {
        var calls = LongStream.rangeClosed(1, GROUPS).mapToObj(call).toList();
        for (var each : calls) {
            await(each);
        }
    }
}
