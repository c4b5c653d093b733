package io.flotilla.example.chaos;

import io.flotilla.example.chaos.fault.Fault;
import io.flotilla.example.chaos.service.Backups;
import io.flotilla.example.chaos.service.KillDuringOperation;
import io.flotilla.example.chaos.service.ReminderLoad;
import io.flotilla.example.chaos.service.ServiceCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The workload on document servers. Every operation runs at least once, however short the run is. */
final class ServiceScenario implements Scenario {
    private final ChaosOptions options;
    private final Console console;
    private final ServiceCluster cluster;
    private final ReminderLoad reminders;
    private @Nullable Backups backups;

    /** Allocates ports. It starts no server. */
    ServiceScenario(ChaosOptions options, Path directory, Console console) throws IOException {
        this.options = options;
        this.console = console;
        this.cluster = new ServiceCluster("documents", directory, options.nodes(), options.entities());
        this.reminders = new ReminderLoad(cluster);
    }

    @Override
    public TargetCluster cluster() {
        return cluster;
    }

    @Override
    public Nemesis<?> begin(Workload workload, Recorder recorder) {
        cluster.health().start();
        reminders.start();
        backups = new Backups(cluster, workload, recorder, reminders);
        List<Fault<ServiceCluster>> faults = KillDuringOperation.all(backups).stream()
                .filter(operation -> options.operations().contains(operation.kind()))
                .toList();
        return new Nemesis<>(cluster, faults, faults.size(), options.seed, console::print);
    }

    @Override
    public void finish(Verdict verdict) throws InterruptedException {
        verdict.put(
                "restores", Objects.requireNonNull(backups, "it has not begun").restores());
        try {
            int checked = reminders.finish();
            verdict.put("reminders", (long) checked);
            console.print(
                    "The timers, events, messages, index terms and request ids of " + checked + " keys are right.");
            cluster.check();
            console.print("flotilla check finds all replicas equal.");
            verdict.put("healthJudgements", cluster.health().finish(options.nodes()));
        } catch (IOException e) {
            verdict.addFailure(e);
        }
    }

    @Override
    public void close() {
        reminders.close();
    }
}
