package io.flotilla.example.chaos.operator;

import io.flotilla.example.chaos.Deployment;
import io.flotilla.example.chaos.fault.Fault;
import io.flotilla.example.chaos.fault.Faults;
import io.flotilla.example.kv.demo.NodeProcess;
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
 * Starts an operation once every node is ready, and a fault while it runs. The operation must finish after the fault.
 */
public final class DuringOperation implements Fault<Deployment> {
    private static final int MAX_HEAD_START_MS = 1_500;

    private record Running(FutureTask<?> operation, Fault<Deployment> fault) {}

    private final Operation operation;
    private @Nullable Running running;

    private DuringOperation(Operation operation) {
        this.operation = operation;
    }

    /** One instance for each {@link Operation}. */
    public static List<Fault<Deployment>> all() {
        return Arrays.stream(Operation.values())
                .<Fault<Deployment>>map(DuringOperation::new)
                .toList();
    }

    /** The names of all operations. */
    public static List<String> names() {
        return all().stream().map(Fault::kind).toList();
    }

    @Override
    public String kind() {
        return operation.name().toLowerCase(Locale.ROOT);
    }

    @Override
    public String inject(Deployment deployment, Random random) throws IOException {
        deployment.awaitReady();
        NodeProcess node = deployment.node(random.nextInt(deployment.size()));
        FutureTask<?> task = new FutureTask<>(() -> {
            operation.run(deployment, node);
            return operation;
        });
        Thread thread = new Thread(task, "operator");
        thread.setDaemon(true);
        thread.start();
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(random.nextInt(MAX_HEAD_START_MS)));
        List<Fault<Deployment>> faults = Faults.forSharedLinks(!operation.controlsProcesses);
        Fault<Deployment> fault = faults.get(random.nextInt(faults.size()));
        running = new Running(task, fault);
        return kind() + " (" + node.id() + ") during " + fault.inject(deployment, random);
    }

    @Override
    public void heal(Deployment deployment) throws IOException, Violation {
        Running now = Objects.requireNonNull(running, "it has not begun");
        now.fault.heal(deployment);
        try {
            now.operation.get();
        } catch (ExecutionException e) {
            throw new Violation(kind() + " failed: " + e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted during " + kind(), e);
        }
    }
}
