package io.flotilla.request;

/** The engine's own request for one chunk of a snapshot on another host. */
public final class ChunkRequest extends TimedRequest<byte[]> {
    private final long source;
    private final long index;
    private final long checksum;
    private final long offset;

    /**
     * @param source the replica that offered the snapshot
     * @param index the last entry in the snapshot
     * @param checksum the checksum of its file
     * @param offset the first byte of the chunk
     */
    public ChunkRequest(long groupId, long source, long index, long checksum, long offset, long timeoutNs) {
        super(groupId, timeoutNs);
        this.source = source;
        this.index = index;
        this.checksum = checksum;
        this.offset = offset;
    }

    public long source() {
        return source;
    }

    public long index() {
        return index;
    }

    public long checksum() {
        return checksum;
    }

    public long offset() {
        return offset;
    }
}
