package io.flotilla.request;

/** One part of a snapshot that this host fetches from another. Made by the engine itself. */
public final class ChunkRequest extends TimedRequest<byte[]> {
    private final long source;
    private final long index;
    private final long checksum;
    private final long offset;

    /**
     * @param source replica that offered the snapshot
     * @param index last entry that it holds
     * @param checksum of its file
     * @param offset of the first byte wanted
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
