package io.flotilla.example.benchmark;

import com.google.gson.Gson;
import io.flotilla.ClientAccess;
import io.flotilla.GroupInfo;
import io.flotilla.Groups;
import io.flotilla.HostListener;
import io.flotilla.LeaderInfo;
import io.flotilla.NodeHost;
import io.flotilla.ProblemKind;
import io.flotilla.StateHash;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.model.MemberSpec;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StateMachine;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StopSignal;
import java.io.BufferedReader;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * A host process of {@link OperationsBench}. It answers each line of its input with a {@link Report}, and closes when
 * its input ends. Each operation is a plain loop over all groups, without any pacing by the caller.
 */
public final class OperationsHost {
    static final Duration TIMEOUT = Duration.ofMinutes(5);
    /** The groups above this id take the writes while the others are created or destroyed. */
    static final long LAST_GROUP = 1_000_000;

    static final int STANDING_GROUPS = 100;
    static final List<String> FIRST_HOSTS = List.of("h1", "h2", "h3");

    private static final int ROW_BYTES = 1_000;

    /** Where the states are, and whether placement runs. */
    enum Setup {
        IN_MEMORY,
        SHARED,
        SHARED_AND_PLACED
    }

    /** @param first the first failure; empty if there is none */
    record Failures(long count, String first) {
        static final Failures NONE = new Failures(0, "");

        Failures plus(Failures more) {
            return new Failures(count + more.count, count > 0 ? first : more.first);
        }

        /** Waits for all calls. */
        static Failures of(List<? extends CompletableFuture<?>> calls) {
            List<String> causes = calls.stream()
                    .map(call -> call.handle((result, cause) -> cause == null ? "" : cause.toString()))
                    .map(CompletableFuture::join)
                    .filter(cause -> !cause.isEmpty())
                    .toList();
            return causes.isEmpty() ? NONE : new Failures(causes.size(), causes.get(0));
        }
    }

    /**
     * The figures are 0, unless the request asks for them.
     *
     * @param lostPeers the hosts whose connection was lost since the last report with figures
     * @param terms the sum over the measured groups, as is {@code led}
     */
    record Report(Failures failures, List<String> lostPeers, int healthBytes, long terms, long led) {}

    private final NodeHost host;
    private final String id;
    private final int groupCount;
    private final StateMachineFactory factory;
    private final Queue<String> lostPeers = new ConcurrentLinkedQueue<>();
    private List<CompletableFuture<?>> calls = List.of();

    private OperationsHost(int number, Path directory, int groupCount, Setup setup, List<String> ports) {
        this.id = "h" + number;
        this.groupCount = groupCount;
        this.factory = setup != Setup.IN_MEMORY
                ? RowMachine.sharedStore(directory.resolve("state"))
                        .factory((group, replica) -> new RowMachine(new CountingMachine()))
                : StateMachineFactory.inMemory((group, replica) -> new Counter());
        Map<String, String> original = new TreeMap<>();
        for (int i = 0; i < FIRST_HOSTS.size(); i++) {
            original.put(FIRST_HOSTS.get(i), "127.0.0.1:" + ports.get(i));
        }
        Wiring wiring = Wiring.real();
        this.host = NodeHost.open(
                NodeHostConfig.builder(Cluster.DEPLOYMENT, id, directory, wiring.logDb(), wiring.transport())
                        .listenAddress("127.0.0.1:" + ports.get(number - 1))
                        .addresses(original)
                        .clients(ClientAccess.writers(ClientAccess.ANY_CLIENT))
                        .resolver(group -> factory)
                        .placement(setup == Setup.SHARED_AND_PLACED)
                        .listener(new HostListener() {
                            @Override
                            public void onDisconnected(String hostId, String reason) {
                                lostPeers.add(hostId);
                            }
                        })
                        .build());
        if (setup == Setup.SHARED_AND_PLACED) {
            host.placement().bootstrap(FIRST_HOSTS);
        }
    }

    /**
     * The arguments are its number from 1, its directory, the number of groups, the {@link Setup}, and the ports of all
     * hosts.
     */
    public static void main(String[] arguments) throws IOException, InterruptedException {
        OperationsHost process = new OperationsHost(
                Integer.parseInt(arguments[0]),
                Path.of(arguments[1]),
                Integer.parseInt(arguments[2]),
                Setup.valueOf(arguments[3]),
                List.of(arguments).subList(4, arguments.length));
        try (NodeHost host = process.host) {
            if (!host.groups().startAllAsync(group -> process.factory).join().isEmpty()) {
                throw new IllegalStateException("not every replica has started: " + host.status());
            }
            BufferedReader requests = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
            for (String request = requests.readLine(); request != null; request = requests.readLine()) {
                System.out.println(new Gson().toJson(process.serve(List.of(request.split(" ", -1)))));
            }
        }
    }

    private Report serve(List<String> words) throws InterruptedException {
        Failures failures = Failures.NONE;
        switch (words.get(0)) {
            case "figures" -> {
                return figures();
            }
            case "led" -> {
                return new Report(failures, List.of(), 0, 0, ledCount());
            }
            case "place" -> failures = place();
            case "problems" -> {
                List<String> problems = host.health().problems();
                failures = new Failures(problems.size(), String.join("\n", problems));
            }
            case "needs-restart" ->
                failures = new Failures(
                        host.health()
                                .problemsOf(ProblemKind.STORE_NEEDS_RESTART)
                                .size(),
                        "");
            case "replaced" ->
                failures = new Failures(
                        host.info().groups().stream()
                                .filter(group -> group.replicaId() > FIRST_HOSTS.size())
                                .count(),
                        "");
            case "learners" -> failures = awaitLearners();
            case "join" -> failures = Failures.of(calls);
            case "drain" -> {
                List<Long> left = host.drain(TIMEOUT).join();
                failures = left.isEmpty() ? Failures.NONE : new Failures(left.size(), "still leads " + left.get(0));
            }
            case "standing" -> calls = loop(LAST_GROUP + 1, STANDING_GROUPS, operation(List.of("create")));
            default -> calls = loop(1, groupCount, operation(words));
        }
        return new Report(failures, List.of(), 0, 0, 0);
    }

    static List<CompletableFuture<?>> loop(long first, int count, LongFunction<CompletableFuture<?>> operation) {
        return LongStream.range(first, first + count).mapToObj(operation).toList();
    }

    private LongFunction<CompletableFuture<?>> operation(List<String> words) {
        Groups groups = host.groups();
        return switch (words.get(0)) {
            case "create" -> group -> groups.create(group, FIRST_HOSTS, TIMEOUT);
            case "first-write" -> group -> host.propose(group, new byte[16], TIMEOUT);
            case "fill" ->
                group -> host.propose(group, RowMachine.fill(Integer.parseInt(words.get(1)), ROW_BYTES), TIMEOUT);
            case "destroy-most" ->
                group -> group % 10 == 0 ? CompletableFuture.completedFuture(null) : groups.destroy(group, TIMEOUT);
            case "transfer" ->
                group -> groups.transferLeadership(group, groups.leader(group).replicaId() % 3 + 1, TIMEOUT);
            case "snapshot" -> group -> groups.snapshot(group, TIMEOUT);
            case "check" ->
                group -> groups.checkConsistency(group, TIMEOUT).thenAccept(report -> {
                    if (!report.isConsistent() || !report.failures().isEmpty()) {
                        throw new IllegalStateException(report.toString());
                    }
                });
            case "add" -> group -> groups.addMember(group, words.get(1), words.get(2), TIMEOUT);
            case "remove" -> group -> groups.removeMember(group, words.get(1), TIMEOUT);
            case "replace" -> {
                Map<String, MemberSpec> target = new TreeMap<>();
                words.subList(1, words.size()).forEach(member -> target.put(member, MemberSpec.voter("")));
                yield group -> groups.reconfigure(group, target, TIMEOUT);
            }
            case "rebuild" -> group -> groups.rebuild(group, TIMEOUT);
            case "scan" -> group -> host.read(group, RowMachine.SCAN, TIMEOUT);
            case "ready" -> group -> groups.ready(group, TIMEOUT);
            case "destroy" -> group -> groups.destroy(group, TIMEOUT);
            default -> throw new IllegalArgumentException("unknown request " + words);
        };
    }

    /** Lets placement replace a failed or damaged replica after 10 s. */
    private Failures place() {
        Map<String, PlacementConfig.Host> hosts = new TreeMap<>();
        FIRST_HOSTS.forEach(member -> hosts.put(member, new PlacementConfig.Host("", "", false)));
        PlacementConfig config = PlacementConfig.of(1, groupCount, FIRST_HOSTS.size(), hosts);
        var balancing = config.balancing().withReplaceAfter(Duration.ofSeconds(10));
        return Failures.of(List.of(host.placement().update(config.withBalancing(balancing), TIMEOUT)));
    }

    /** Waits until every group has a learner, or its call has ended. Such a call counts as failed. */
    private Failures awaitLearners() throws InterruptedException {
        for (int group = 1; group <= groupCount; group++) {
            while (host.groups().info(group).membership().learners().isEmpty()
                    && !calls.get(group - 1).isDone()) {
                Thread.sleep(50);
            }
        }
        return Failures.of(calls.stream().filter(CompletableFuture::isDone).toList());
    }

    private Report figures() {
        List<String> lost = List.copyOf(lostPeers);
        lost.forEach(lostPeers::remove);
        return new Report(
                Failures.NONE,
                lost,
                String.join("\n", host.health().problems()).length(),
                leaders().mapToLong(LeaderInfo::term).sum(),
                0);
    }

    private long ledCount() {
        return leaders().filter(leader -> leader.hostId().equals(id)).count();
    }

    private Stream<LeaderInfo> leaders() {
        return host.info().groups().stream()
                .filter(group -> group.groupId() <= LAST_GROUP)
                .map(GroupInfo::leader);
    }

    /** Counts commands. Its count is also its hash. */
    private static final class Counter implements StateMachine {
        private long count;

        @Override
        public Result update(Command command) {
            count++;
            return Result.NONE;
        }

        @Override
        public Object lookup(Object query) {
            return StateHash.QUERY.equals(query)
                    ? ByteBuffer.allocate(Long.BYTES).putLong(count).array()
                    : count;
        }

        @Override
        public void saveSnapshot(OutputStream out, SnapshotFiles files, StopSignal stop) throws IOException {
            new DataOutputStream(out).writeLong(count);
        }

        @Override
        public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) throws IOException {
            count = new DataInputStream(in).readLong();
        }
    }
}
