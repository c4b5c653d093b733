package io.flotilla.codec;

import io.flotilla.model.Membership;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/** The identity of one incarnation of a group. */
public final class GroupUid {
    private static final byte[] DOMAIN = "flotilla group 1".getBytes(StandardCharsets.US_ASCII);

    private static final byte[] IMPORT_DOMAIN = "flotilla import 1".getBytes(StandardCharsets.US_ASCII);

    private GroupUid() {}

    /**
     * Hashes deployment, group id and initial membership, so hosts that bootstrap with different members form different
     * groups. The first 8 bytes, little endian, of SHA-256 over {@code "flotilla group 1"}, i32 length and UTF-8 of
     * deployment, i64 groupId, {@link MembershipCodec} bytes; never 0.
     */
    public static long of(String deployment, long groupId, Membership initial) {
        byte[] name = deployment.getBytes(StandardCharsets.UTF_8);
        ByteBuffer head = ByteBuffer.allocate(DOMAIN.length + Integer.BYTES + name.length + Long.BYTES)
                .order(ByteOrder.LITTLE_ENDIAN)
                .put(DOMAIN)
                .putInt(name.length)
                .put(name)
                .putLong(groupId);
        MessageDigest sha256 = sha256();
        sha256.update(head.array());
        return uidFromHash(sha256.digest(MembershipCodec.encode(initial)));
    }

    /**
     * The identity of a group that starts from an imported snapshot: a hash of its {@link #of bootstrap uid} and the
     * snapshot's identity. Hosts that import another snapshot, or bootstrap without one, form a different group.
     */
    public static long ofImport(long bootstrapUid, long sourceUid, long index, long term) {
        ByteBuffer parts = ByteBuffer.allocate(IMPORT_DOMAIN.length + 4 * Long.BYTES)
                .order(ByteOrder.LITTLE_ENDIAN)
                .put(IMPORT_DOMAIN)
                .putLong(bootstrapUid)
                .putLong(sourceUid)
                .putLong(index)
                .putLong(term);
        return uidFromHash(sha256().digest(parts.array()));
    }

    private static long uidFromHash(byte[] hash) {
        long uid = ByteBuffer.wrap(hash).order(ByteOrder.LITTLE_ENDIAN).getLong();
        return uid == 0 ? 1 : uid;
    }

    private static MessageDigest sha256() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("SHA-256 is not available", e);
        }
    }
}
