package io.flotilla.example.chaos.service;

import io.flotilla.example.chaos.fault.Fault;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Starts an operation once the cluster is ready, and kills a server while it runs. The victim may be the server that is
 * being added, wiped or removed. The operation must finish after the victim has restarted.
 */
public final class KillDuringOperation implements Fault<ServiceCluster> {
    private enum Operation {
        ADD_AND_REMOVE(8_000),
        REPLACE_DEAD(6_000),
        WIPE(4_000),
        ROLLING_RESTART(8_000),
        RESIZE(4_000),
        LOSE_MAJORITY(8_000),
        BACKUP_AND_RESTORE(1_500);

        /** The latest time of the kill. It is about the duration of the operation, or of the backup alone. */
        final int maxHeadStartMs;

        Operation(int maxHeadStartMs) {
            this.maxHeadStartMs = maxHeadStartMs;
        }

        String kind() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    @FunctionalInterface
    private interface Steps {
        void run() throws IOException, InterruptedException;
    }

    private record Plan(String subject, Steps steps) {}

    private record Running(FutureTask<?> operation, ServerProcess victim) {}

    private final Operation operation;
    private final Backups backups;
    private @Nullable Running running;

    private KillDuringOperation(Operation operation, Backups backups) {
        this.operation = operation;
        this.backups = backups;
    }

    /** One instance for each operation. */
    public static List<Fault<ServiceCluster>> all(Backups backups) {
        return Arrays.stream(Operation.values())
                .<Fault<ServiceCluster>>map(operation -> new KillDuringOperation(operation, backups))
                .toList();
    }

    /** The names of all operations. */
    public static List<String> names() {
        return Arrays.stream(Operation.values()).map(Operation::kind).toList();
    }

    @Override
    public String kind() {
        return operation.kind();
    }

    @Override
    public String inject(ServiceCluster cluster, Random random) throws IOException {
        cluster.awaitReady();
        Plan plan = plan(cluster, random);
        ServerProcess victim = pick(cluster.members(), random);
        int headStartMs = random.nextInt(operation.maxHeadStartMs);
        FutureTask<?> task = new FutureTask<>(() -> {
            plan.steps.run();
            return operation;
        });
        Thread thread = new Thread(task, "operator");
        thread.setDaemon(true);
        thread.start();
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(headStartMs));
        running = new Running(task, victim);
        victim.crash();
        return kind() + " (" + plan.subject + ") with SIGKILL to " + victim.id() + " after " + headStartMs + " ms";
    }

    @Override
    public void heal(ServiceCluster cluster) throws IOException, Violation {
        Running now = Objects.requireNonNull(running, "it has not begun");
        now.victim.recover();
        try {
            now.operation.get();
        } catch (ExecutionException e) {
            throw new Violation(kind() + " failed: " + e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted during " + kind(), e);
        }
    }

    /** Makes the random choices. It also allocates new ports, while every server is up and holds its own. */
    private Plan plan(ServiceCluster cluster, Random random) throws IOException {
        Operator operator = new Operator(cluster);
        ServerProcess chosen = pick(cluster.members(), random);
        return switch (operation) {
            case ADD_AND_REMOVE -> {
                ServerProcess added = cluster.createServer();
                yield new Plan(added.id() + " for " + chosen.id(), () -> operator.addAndRemove(added, chosen));
            }
            case REPLACE_DEAD -> {
                ServerProcess added = cluster.createServer();
                yield new Plan(added.id() + " for " + chosen.id(), () -> operator.replaceDead(added, chosen));
            }
            case WIPE -> new Plan(chosen.id(), () -> operator.wipe(chosen));
            case LOSE_MAJORITY -> {
                ServerProcess second = pick(
                        cluster.members().stream()
                                .filter(each -> !each.equals(chosen))
                                .toList(),
                        random);
                yield new Plan(
                        chosen.id() + " and " + second.id(), () -> operator.loseAndRecover(List.of(chosen, second)));
            }
            case ROLLING_RESTART -> new Plan("all servers", operator::restartAll);
            case RESIZE -> {
                int more = 5 + random.nextInt(4);
                int fewer = 1 + random.nextInt(3);
                yield new Plan("to " + more + " groups, and to " + fewer, () -> {
                    operator.resize(more);
                    operator.resize(fewer);
                });
            }
            case BACKUP_AND_RESTORE -> {
                int size = cluster.members().size() + (random.nextBoolean() ? 1 : -1);
                ServiceCluster target = cluster.createOther(size);
                backups.awaitWrites();
                int groups = 6 + random.nextInt(3);
                yield new Plan("onto " + size + " servers, in a resize to " + groups + " groups", () -> {
                    operator.beginResize(groups);
                    backups.backUpAndRestore(target);
                    operator.resize(groups);
                });
            }
        };
    }

    private static ServerProcess pick(List<ServerProcess> servers, Random random) {
        return servers.get(random.nextInt(servers.size()));
    }
}
