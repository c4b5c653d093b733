package io.flotilla.example.chaos;

import io.flotilla.example.chaos.coordination.Coordination;
import io.flotilla.example.chaos.fault.Fault;
import io.flotilla.example.chaos.fault.Faults;
import io.flotilla.example.chaos.operator.BackupChain;
import io.flotilla.example.chaos.operator.DuringOperation;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The workloads on key-value nodes: faults, coordination and operator. */
final class KvScenario implements Scenario {
    private final ChaosOptions options;
    private final Console console;
    private final Deployment deployment;
    private final ServiceWatch watch;
    private final BackupChain backups;
    private @Nullable Coordination coordination;

    /** Allocates ports and mounts the small disk. It starts no node. */
    KvScenario(ChaosOptions options, Path directory, Console console) throws IOException {
        this.options = options;
        this.console = console;
        this.deployment = new Deployment(
                directory,
                options.nodes(),
                options.replicas(),
                options.operator(),
                options.coordination(),
                options.infrastructure);
        this.watch = new ServiceWatch(deployment);
        this.backups = new BackupChain(deployment);
    }

    @Override
    public TargetCluster cluster() {
        return deployment;
    }

    @Override
    public Nemesis<?> begin(Workload workload, Recorder recorder) {
        if (options.coordination()) {
            coordination = new Coordination(deployment, options.seed, console::print);
            coordination.start();
        }
        if (!deployment.thriftAddresses().isEmpty()) {
            workload.addBatchClients(deployment);
        }
        if (options.operator()) {
            watch.start();
        }
        backups.start();
        return new Nemesis<>(deployment, faults(), 0, options.seed, console::print);
    }

    @Override
    public void finish(Verdict verdict) throws InterruptedException {
        watch.finish(verdict);
        backups.finish().forEach(verdict::addFailure);
        verdict.put("backups", backups.checked());
        console.print(backups.checked() + " backups were checked for holes.");
        if (coordination != null) {
            coordination.finish().forEach(verdict::addFailure);
            verdict.put("coordination", coordination.counts());
            console.print("Coordination: " + coordination.counts());
        }
    }

    @Override
    public void close() {
        backups.close();
        if (coordination != null) {
            coordination.close();
        }
    }

    private List<Fault<Deployment>> faults() {
        if (options.operator()) {
            return DuringOperation.all().stream()
                    .filter(operation -> options.operations().contains(operation.kind()))
                    .toList();
        }
        List<Fault<Deployment>> faults = options.onlyKillsAndPartitions() ? Faults.killsAndPartitions() : Faults.all();
        return options.replicas() == 0 ? faults : Faults.duringMoves(faults);
    }
}
