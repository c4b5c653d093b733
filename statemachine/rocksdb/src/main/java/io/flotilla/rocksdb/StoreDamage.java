package io.flotilla.rocksdb;

import io.flotilla.statemachine.directory.ReplicaDirectory;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * What a {@link SharedRocksDb} knows about its damage, and the step that ends it. Only the mark is stored. The next
 * {@link Repair} finds the rest again. Thread safe.
 */
final class StoreDamage {
    private static final int MAX_NAMED_GROUPS = 10;

    private final ReplicaDirectory directory;
    /** The group of each live copy that cannot be read. */
    private final Map<Long, Long> unreadable = new ConcurrentHashMap<>();

    private volatile @Nullable String finding;
    /** Whether a repair has read the whole store since the open. */
    private volatile boolean checked;

    private volatile boolean inCatalog;
    /** Whether the disk is within its reserve, so that the engine refuses rebuilds. */
    private volatile boolean lacksSpace;
    /** What has kept a repair from copying the readable rows, with its remedy. */
    private volatile @Nullable String obstacle;

    StoreDamage(ReplicaDirectory directory) throws IOException {
        this.directory = directory;
        this.finding = directory.damageMark();
    }

    boolean isMarked() {
        return finding != null;
    }

    /** Returns whether the mark is new. */
    synchronized boolean mark(String found) {
        if (finding != null) {
            return false;
        }
        finding = found;
        try {
            directory.markDamaged(found);
        } catch (IOException e) {
            // after a restart, a read or a compaction finds the damage again
        }
        return true;
    }

    /** Only before the store opens. */
    void clear() throws IOException {
        directory.clearDamageMark();
        finding = null;
        checked = false;
        inCatalog = false;
    }

    void onChecked() {
        checked = true;
    }

    void onUnreadable(long copy, long groupId) {
        unreadable.put(copy, groupId);
    }

    /** The copy was deleted or replaced, or was read to its end. */
    void forget(long copy) {
        unreadable.remove(copy);
    }

    boolean isUnreadable(long copy) {
        return unreadable.containsKey(copy);
    }

    void onUnreadableCatalog() {
        inCatalog = true;
    }

    /** Whether the store may be unable to create or delete a replica. */
    boolean isInCatalog() {
        return inCatalog;
    }

    void onMeasured(Disk disk) {
        lacksSpace = disk.freeBytes() < disk.reserveBytes();
    }

    void onNotCopied(String reason) {
        obstacle = reason;
    }

    /** The line for the host's health; null without a mark. The finding comes last, because it can be long. */
    @Nullable
    String describe() {
        String found = finding;
        return found == null
                ? null
                : "the store in " + directory.path() + " is damaged, and runs no compactions; " + nextStep()
                        + " (first finding: " + found + ")";
    }

    boolean needsRestart() {
        return finding != null && otherStep() == null;
    }

    private String nextStep() {
        String reason = obstacle;
        return Objects.requireNonNullElse(
                otherStep(),
                (reason == null ? "" : reason + ", and ") + "restart the process, which checks and repairs the store");
    }

    /** The next step, unless that is a restart. */
    private @Nullable String otherStep() {
        if (inCatalog && checked) {
            return "its catalog cannot be read; " + Failures.REPLACE_STORE;
        }
        List<Long> groups = unreadable.values().stream().distinct().sorted().toList();
        if (lacksSpace && (!groups.isEmpty() || obstacle != null)) {
            return "it frees no space, and its repair needs more. Enlarge the disk, or replace the store: "
                    + Failures.REPLACE_STORE;
        } else if (!inCatalog && !groups.isEmpty()) {
            return "call Groups.rebuild for each group that it cannot read: "
                    + groups.subList(0, Math.min(groups.size(), MAX_NAMED_GROUPS))
                    + (groups.size() > MAX_NAMED_GROUPS ? " and " + (groups.size() - MAX_NAMED_GROUPS) + " more" : "")
                    + (checked
                            ? ". Restore or destroy a group that has no sound copy"
                            : ". If a group has no sound copy, a restart checks the store");
        }
        return null;
    }
}
