package io.flotilla.example.chaos.service;

import io.flotilla.example.chaos.Recorder;
import io.flotilla.example.chaos.Workload;
import io.flotilla.example.infrastructure.Directories;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Backs up a cluster under load, restores the backup onto another, and checks that one. One backup at a time. */
public final class Backups {
    private static final int MIN_KEYS = 20;
    private static final long TIMEOUT_NS = TimeUnit.MINUTES.toNanos(3);
    private static final long PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(100);

    private final ServiceCluster cluster;
    private final RestoreCheck check;
    private final ReminderLoad reminders;
    private final List<Map<String, Long>> restores = new CopyOnWriteArrayList<>();

    public Backups(ServiceCluster cluster, Workload workload, Recorder recorder, ReminderLoad reminders) {
        this.reminders = reminders;
        this.cluster = cluster;
        this.check = new RestoreCheck(recorder, workload::acknowledgedWriteOnceKeys);
    }

    /** Returns, for each restore that passed, its number of servers and of compared write-once keys. */
    public List<Map<String, Long>> restores() {
        return List.copyOf(restores);
    }

    /** Waits until enough writes are acknowledged that an empty restore cannot pass. */
    void awaitWrites() throws IOException {
        long beginNs = System.nanoTime();
        while (!check.wouldExpect(MIN_KEYS)) {
            if (System.nanoTime() - beginNs > TIMEOUT_NS) {
                throw new IOException("fewer than " + MIN_KEYS + " write-once keys were acknowledged before a backup");
            }
            LockSupport.parkNanos(PAUSE_NS);
        }
    }

    /** @param target has not been started. It is closed if it passes, and is otherwise kept as evidence */
    void backUpAndRestore(ServiceCluster target) throws IOException {
        Path backup = cluster.directory().resolve("backup");
        ReminderCheck acknowledged = reminders.acknowledged();
        Tool.repeat(() -> {
            check.backupBegins();
            return cluster.tool().run("backup", backup.toString(), Tool.TIMEOUT);
        });
        cluster.tool().runProcess("verify", backup.toString()).requireSuccess();
        for (ServerProcess server : target.members()) {
            target.tool()
                    .run("restore", backup.toString(), "--settings=" + server.settingsFile())
                    .requireSuccess();
        }
        target.launch();
        DocumentStore restored = target.store();
        long keys = check.verify(key -> restored.getWithRetries(key, System.nanoTime() + TIMEOUT_NS));
        reminders.verify(restored.keys(), acknowledged);
        Tool.repeat(() -> target.tool().run("check", Tool.TIMEOUT));
        restores.add(new TreeMap<>(Map.of("servers", (long) target.members().size(), "keys", keys)));
        target.close(false);
        Directories.remove(backup);
    }
}
