package io.flotilla.snapshot;

import io.flotilla.model.GroupFeatures;
import io.flotilla.model.Membership;
import io.flotilla.model.MembershipEntry;
import io.flotilla.spi.SnapshotStorage.StoredFile;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A stored snapshot as it is exported: without {@link GroupFeatures#RUNS}, which describes a log that the export lacks,
 * and which release 0.13 cannot read. The length stays the same. Not thread safe.
 */
public final class ExportedFile implements StoredFile {
    private final StoredFile file;
    /** The bits in which the export's first bytes differ from the stored ones; null until the first read. */
    private byte @Nullable [] headChange;
    /** Likewise for the checksum in the last four bytes. */
    private byte @Nullable [] checksumChange;

    /** Reads nothing yet, and closes {@code file} when it is closed. */
    public ExportedFile(StoredFile file) {
        this.file = file;
    }

    @Override
    public long length() {
        return file.length();
    }

    @Override
    public int read(long position, byte[] target, int offset, int length) throws IOException {
        byte[] change = headChange != null ? headChange : readHeadChange();
        headChange = change;
        int count = file.read(position, target, offset, length);
        flip(change, -position, target, offset, count);
        long checksumStart = length() - Integer.BYTES;
        if (change.length > 0 && position + count > checksumStart) {
            checksumChange = checksumChange != null ? checksumChange : computeChecksumChange(change);
            flip(checksumChange, checksumStart - position, target, offset, count);
        }
        return count;
    }

    /** Applies a change that starts at {@code start}, counted from the first of the {@code count} bytes. */
    private static void flip(byte[] change, long start, byte[] target, int offset, int count) {
        for (long at = Math.max(0, start); at < Math.min(count, start + change.length); at++) {
            target[offset + (int) at] ^= change[(int) (at - start)];
        }
    }

    private byte[] readHeadChange() throws IOException {
        SnapshotHeader stored = new SnapshotReader(file).header();
        MembershipEntry entry = stored.membership();
        Membership members = entry.membership();
        if (!members.features().supports(GroupFeatures.RUNS)) {
            return new byte[0];
        }
        byte[] change = headOf(new SnapshotHeader(
                stored.groupId(),
                stored.groupUid(),
                stored.index(),
                stored.term(),
                stored.commandIndex(),
                stored.kindCode(),
                new MembershipEntry(
                        entry.index(),
                        entry.term(),
                        members.withFeatures(members.features().withoutRuns())),
                stored.sessions()));
        flip(headOf(stored), 0, change, 0, change.length);
        return change;
    }

    private static byte[] headOf(SnapshotHeader header) throws IOException {
        ByteArrayOutputStream head = new ByteArrayOutputStream();
        SnapshotWriter.writeUncompressedHead(head, header);
        return head.toByteArray();
    }

    /**
     * A CRC is linear, so its change follows from the changed bits and the length. A checksum that was computed from
     * the bytes again would hide damage to the stored file.
     */
    private byte[] computeChecksumChange(byte[] change) {
        CRC32C changed = new CRC32C();
        CRC32C unchanged = new CRC32C();
        changed.update(change);
        unchanged.update(new byte[change.length]);
        byte[] zeros = new byte[16 << 10];
        for (long left = length() - SnapshotReader.FOOTER_LENGTH - change.length; left > 0; left -= zeros.length) {
            changed.update(zeros, 0, (int) Math.min(left, zeros.length));
            unchanged.update(zeros, 0, (int) Math.min(left, zeros.length));
        }
        return ByteBuffer.allocate(Integer.BYTES)
                .order(ByteOrder.LITTLE_ENDIAN)
                .putInt((int) (changed.getValue() ^ unchanged.getValue()))
                .array();
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
