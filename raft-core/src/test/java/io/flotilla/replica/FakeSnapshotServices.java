package io.flotilla.replica;

import io.flotilla.snapshot.OutgoingSnapshot;
import io.flotilla.snapshot.SnapshotSlots;
import io.flotilla.snapshot.TransferFileQuota;
import io.flotilla.testkit.SnapshotDisk;

/** A host with one outgoing slot and a manual clock, which takes and fetches no snapshots. */
final class FakeSnapshotServices implements SnapshotServices {
    final SnapshotSlots slots = new SnapshotSlots(1);
    int openFiles;
    long laggingLogBytes;
    private long nowNs = -5_000_000_000L; // the real clock can be negative

    void advanceSeconds(long seconds) {
        nowNs += seconds * 1_000_000_000L;
    }

    @Override
    public long nowNs() {
        return nowNs;
    }

    @Override
    public SnapshotSlots outgoingSlots() {
        return slots;
    }

    @Override
    public TransferFileQuota transferFiles() {
        return new TransferFileQuota(1, 16 << 20);
    }

    @Override
    public OutgoingSnapshot openSnapshot(String name) {
        openFiles++;
        return new OutgoingSnapshot(new SnapshotDisk().open(), name);
    }

    @Override
    public void closeSnapshot(OutgoingSnapshot file) {
        openFiles--;
    }

    @Override
    public long laggingLogBytes() {
        return laggingLogBytes;
    }

    @Override
    public void onLogApplied(long bytes, long blocks) {}
}
