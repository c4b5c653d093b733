package io.flotilla.statemachine.testkit.fs;

import java.nio.file.FileStore;
import java.nio.file.attribute.FileAttributeView;
import java.nio.file.attribute.FileStoreAttributeView;
import org.jspecify.annotations.Nullable;

/** The space of a {@link CrashFileSystem}. Only the content of files takes space. */
final class CrashStore extends FileStore {
    private final CrashFileSystem files;
    volatile long capacityBytes = Long.MAX_VALUE;

    CrashStore(CrashFileSystem files) {
        this.files = files;
    }

    @Override
    public long getTotalSpace() {
        return capacityBytes;
    }

    @Override
    public long getUsableSpace() {
        return Math.max(0, capacityBytes - files.usedBytes());
    }

    @Override
    public long getUnallocatedSpace() {
        return getUsableSpace();
    }

    @Override
    public String name() {
        return type() + "-" + files.id;
    }

    @Override
    public String type() {
        return files.provider().getScheme();
    }

    @Override
    public boolean isReadOnly() {
        return false;
    }

    @Override
    public boolean supportsFileAttributeView(Class<? extends FileAttributeView> type) {
        return false;
    }

    @Override
    public boolean supportsFileAttributeView(String name) {
        return false;
    }

    @Override
    public <V extends FileStoreAttributeView> @Nullable V getFileStoreAttributeView(Class<V> type) {
        return null;
    }

    @Override
    public Object getAttribute(String attribute) {
        throw new UnsupportedOperationException(attribute);
    }
}
