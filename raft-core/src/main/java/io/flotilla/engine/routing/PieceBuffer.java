package io.flotilla.engine.routing;

import io.flotilla.codec.Piece;

/** Joins the pieces of one message. Its creator has reserved the memory. Owned by one thread. */
public final class PieceBuffer {
    private final byte[] bytes;
    private int length;

    public PieceBuffer(int totalBytes) {
        this.bytes = new byte[totalBytes];
    }

    /** Copies a piece. Returns false, and copies nothing, unless it is the next one. */
    public boolean tryAdd(Piece piece) {
        int count = piece.bytes().length;
        if (piece.totalBytes() != bytes.length
                || piece.offset() != length
                || count == 0
                || count > bytes.length - length) {
            return false;
        }
        System.arraycopy(piece.bytes(), 0, bytes, length, count);
        length += count;
        return true;
    }

    public boolean isComplete() {
        return length == bytes.length;
    }

    public byte[] bytes() {
        return bytes;
    }
}
