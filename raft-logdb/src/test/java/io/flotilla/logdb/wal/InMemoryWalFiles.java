package io.flotilla.logdb.wal;

import io.flotilla.logdb.store.StoreTally;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Random;

/** In-memory WAL files that fail on demand. A record that was not flushed ends up either intact or torn. */
public final class InMemoryWalFiles implements WalFiles {
    private static final int SECTOR = 512;

    private final Random random;
    private final int fileBytes;

    /** Empty while the files are not made. */
    private final byte[][] content = new byte[COUNT][0];

    private boolean failNextWrite;
    private boolean failNextFlush;
    private boolean keepsFailed;
    private boolean full;
    private boolean needsRoom;
    private final StoreTally tally;

    /** The bytes that the last write has replaced. */
    private byte[] before = {};

    private int writtenAt;

    public InMemoryWalFiles(Random random, StoreTally tally, int fileBytes) {
        this.random = random;
        this.tally = tally;
        this.fileBytes = fileBytes;
    }

    /** Other files with the same content; nothing goes wrong with them by itself. */
    InMemoryWalFiles copy() {
        InMemoryWalFiles copy = new InMemoryWalFiles(new Random(0), new StoreTally(), fileBytes);
        for (int file = 0; file < COUNT; file++) {
            copy.content[file] = content[file].clone();
        }
        copy.needsRoom = needsRoom;
        return copy;
    }

    /**
     * Fails the write or the flush of the next record. {@code kept} decides whether the record is stored nevertheless.
     */
    void failNextRecord(boolean kept) {
        failNextWrite = random.nextBoolean();
        failNextFlush = !failNextWrite;
        keepsFailed = kept;
    }

    /** Takes the order to fail back. */
    void failNoRecord() {
        failNextWrite = false;
        failNextFlush = false;
    }

    /** While true, files cannot be made. */
    void setFull(boolean value) {
        full = value;
    }

    /** From now on nothing can be written while the files are full, as on a file system that never writes in place. */
    public void needRoomForEveryWrite() {
        needsRoom = true;
    }

    /** The content of a file itself, for tests that corrupt it. */
    public byte[] content(int file) {
        return content[file];
    }

    @Override
    public String name(int file) {
        return "memory/commits" + file;
    }

    @Override
    public int fileBytes() {
        return fileBytes;
    }

    @Override
    public long create() throws IOException {
        if (full) {
            throw new IOException("memory is full");
        }
        for (int file = 0; file < COUNT; file++) {
            content[file] = new byte[fileBytes];
        }
        return random.nextLong() | 1;
    }

    @Override
    public ByteBuffer read(int file) throws IOException {
        if (content[file].length == 0) {
            throw new FileNotFoundException(name(file));
        }
        return ByteBuffer.wrap(content[file].clone());
    }

    @Override
    public void write(int file, int position, ByteBuffer record) throws IOException {
        before = new byte[record.remaining()];
        writtenAt = position;
        System.arraycopy(content[file], position, before, 0, before.length);
        record.get(content[file], position, before.length);
        if (full && needsRoom) {
            keepsFailed = false;
            tear(file);
            throw new Full(new IOException("memory is full"));
        }
        if (failNextWrite) {
            failNextWrite = false;
            tear(file);
            throw new IOException("the disk fails a write");
        }
    }

    @Override
    public void flush(int file) throws IOException {
        if (failNextFlush) {
            failNextFlush = false;
            tear(file);
            throw new IOException("the disk fails a flush");
        }
        tally.inFiles.increment();
    }

    @Override
    public void close() {
        // the data stays for the next open
    }

    /** Of each sector the disk has the old content or the new; of the first, unless all is kept, the old. */
    private void tear(int file) {
        for (int at = 0; at < before.length && !keepsFailed; at += SECTOR) {
            if (at == 0 || random.nextBoolean()) {
                System.arraycopy(before, at, content[file], writtenAt + at, SECTOR);
            }
        }
    }
}
