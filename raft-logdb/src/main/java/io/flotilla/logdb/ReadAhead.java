package io.flotilla.logdb;

import jnr.ffi.LibraryLoader;
import jnr.ffi.types.size_t;
import jnr.ffi.types.uintptr_t;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Asks the kernel to read a range of LMDB's map in one request. The environment has automatic read-ahead turned off, so
 * data that has left the page cache would otherwise take one disk read per page.
 */
final class ReadAhead {
    private static final int MADV_WILLNEED = 3;
    /** Shorter ranges are not worth a system call. */
    private static final int MIN_BYTES = 32 * 1024;

    /** Public so that JNR can implement it. */
    public interface CLibrary {
        int madvise(@uintptr_t long address, @size_t long length, int advice);

        int getpagesize();
    }

    /** Loaded on first use. */
    private static final class Loaded {
        static final @Nullable CLibrary C = load();
        static final int PAGE_BYTES = C == null ? 1 : C.getpagesize();

        private static @Nullable CLibrary load() {
            try {
                CLibrary library = LibraryLoader.create(CLibrary.class).load("c");
                library.madvise(0, 0, MADV_WILLNEED); // JNR reports a missing function only when it is called
                library.getpagesize();
                return library;
            } catch (LinkageError e) {
                return null;
            }
        }
    }

    private ReadAhead() {}

    /**
     * Asks the kernel to prefetch a range. Does nothing for heap buffers or without {@code madvise}, and ignores
     * errors.
     */
    static void prefetch(DirectBuffer value, int offset, int length) {
        if (length >= MIN_BYTES && value.byteArray() == null && Loaded.C != null) {
            long start = value.addressOffset() + offset;
            long pageStart = start & -Loaded.PAGE_BYTES;
            Loaded.C.madvise(pageStart, start + length - pageStart, MADV_WILLNEED);
        }
    }
}
