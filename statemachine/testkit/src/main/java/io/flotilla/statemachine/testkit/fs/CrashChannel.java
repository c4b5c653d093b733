package io.flotilla.statemachine.testkit.fs;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;

/** An open file or directory of a {@link CrashFileSystem}. */
final class CrashChannel extends FileChannel {
    private final CrashFileSystem system;
    private final Node node;
    private final boolean appends;
    private final int boot;
    private long position;

    CrashChannel(CrashFileSystem system, Node node, boolean appends) {
        this.system = system;
        this.node = node;
        this.appends = appends;
        this.boot = system.boot();
        system.onOpened(1);
    }

    private void requireOpen() throws IOException {
        system.requirePower();
        if (!isOpen() || boot != system.boot()) {
            throw new ClosedChannelException();
        }
    }

    @Override
    public int read(ByteBuffer target, long at) throws IOException {
        synchronized (system) {
            requireOpen();
            if (at >= node.length) {
                return -1;
            }
            int count = (int) Math.min(target.remaining(), node.length - at);
            target.put(node.bytes, (int) at, count);
            return count;
        }
    }

    @Override
    public int write(ByteBuffer source, long at) throws IOException {
        synchronized (system) {
            requireOpen();
            system.step(true);
            int count = source.remaining();
            node.setLength(Math.toIntExact(Math.max(node.length, at + count)));
            source.get(node.bytes, (int) at, count);
            system.onWritten(count);
            return count;
        }
    }

    @Override
    public int read(ByteBuffer target) throws IOException {
        int count = read(target, position);
        position += Math.max(0, count);
        return count;
    }

    @Override
    public int write(ByteBuffer source) throws IOException {
        position = appends ? size() : position;
        int count = write(source, position);
        position += count;
        return count;
    }

    @Override
    public long position() {
        return position;
    }

    @Override
    public FileChannel position(long newPosition) {
        position = newPosition;
        return this;
    }

    @Override
    public long size() throws IOException {
        synchronized (system) {
            requireOpen();
            return node.length;
        }
    }

    @Override
    public FileChannel truncate(long size) throws IOException {
        synchronized (system) {
            requireOpen();
            system.step(false);
            node.setLength((int) Math.min(size, node.length));
            position = Math.min(position, size);
            return this;
        }
    }

    @Override
    public void force(boolean metadata) throws IOException {
        synchronized (system) {
            requireOpen();
            system.step(false);
            node.sync();
        }
    }

    @Override
    protected void implCloseChannel() {
        synchronized (system) {
            system.onOpened(boot == system.boot() ? -1 : 0);
        }
    }

    @Override
    public long read(ByteBuffer[] targets, int offset, int length) {
        throw new UnsupportedOperationException();
    }

    @Override
    public long write(ByteBuffer[] sources, int offset, int length) {
        throw new UnsupportedOperationException();
    }

    @Override
    public long transferTo(long from, long count, WritableByteChannel target) {
        throw new UnsupportedOperationException();
    }

    @Override
    public long transferFrom(ReadableByteChannel source, long to, long count) {
        throw new UnsupportedOperationException();
    }

    @Override
    public MappedByteBuffer map(MapMode mode, long from, long size) {
        throw new UnsupportedOperationException();
    }

    @Override
    public FileLock lock(long from, long size, boolean shared) {
        throw new UnsupportedOperationException();
    }

    @Override
    public FileLock tryLock(long from, long size, boolean shared) {
        throw new UnsupportedOperationException();
    }
}
