package io.flotilla.example.kv.cli;

import io.flotilla.FlotillaException;
import io.flotilla.RepairPlan;
import io.flotilla.StoppedHost;
import io.flotilla.example.kv.config.KvConfig;
import io.flotilla.example.kv.store.KvStore;
import io.flotilla.example.kv.store.KvStoreException;
import io.flotilla.placement.Placement;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongUnaryOperator;

/** Finds lost files and damage before a repair makes a node the only copy of its groups. It creates no missing file. */
final class RepairCheck {
    private RepairCheck() {}

    /** Checks that the log store exists. Call this before opening the host, which would create an empty one. */
    static void requireLogStore(KvConfig config) {
        Path file = config.dataDir().resolve("raft").resolve("log").resolve("data.mdb");
        if (isLost(file)) {
            throw new FlotillaException.BadDirectory(
                    "the log store file " + file + " is missing or empty; repair another node, or restore a backup",
                    null);
        }
    }

    /**
     * Returns, by group, why a replica could not start. Missing state machine data is not reported if replaying the log
     * can rebuild all of it.
     */
    static Map<Long, String> findDamage(KvConfig config, StoppedHost host, List<RepairPlan> plans)
            throws KvStoreException {
        Path file = config.stateDir().resolve("data.mdb");
        if (isLost(file)) {
            return findDamage(host, plans, group -> 0, "; the state file " + file + " is missing or empty");
        }
        try (KvStore store = KvStore.open(config.stateDir(), config.identity())) {
            return findDamage(host, plans, store::appliedIndex, "");
        }
    }

    private static Map<Long, String> findDamage(
            StoppedHost host, List<RepairPlan> plans, LongUnaryOperator appliedIndex, String cause) {
        Map<Long, String> damage = new TreeMap<>();
        for (RepairPlan plan : plans) {
            long group = plan.groupId();
            if (plan.obstacle() != null) {
                continue;
            }
            try {
                if (group == Placement.METADATA_GROUP) {
                    host.verify(group);
                } else {
                    host.verify(group, appliedIndex.applyAsLong(group));
                }
            } catch (FlotillaException.BadDirectory e) {
                damage.put(group, e.getMessage() + cause + "; repair this group on another node, or restore a backup");
            }
        }
        return damage;
    }

    private static boolean isLost(Path file) {
        return file.toFile().length() == 0;
    }
}
