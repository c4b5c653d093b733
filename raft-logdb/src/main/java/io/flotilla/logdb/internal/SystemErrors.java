package io.flotilla.logdb.internal;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.FileSystemException;
import jnr.ffi.LibraryLoader;
import jnr.ffi.Pointer;

/**
 * Recovers the errno of a failed write. The JDK passes on only the localized message, so this class compares it with
 * {@code strerror}.
 */
public final class SystemErrors {
    static final int EDQUOT = 122;

    private static final int ENOSPC = 28;

    private static final int MAX_MESSAGE_BYTES = 1024;

    /** Public so that JNR can implement it. */
    public interface CLibrary {
        /** The message for an errno, in the system's encoding. */
        Pointer strerror(int number);
    }

    /** Loaded when first needed. */
    private static final class Loaded {
        static final CLibrary C = LibraryLoader.create(CLibrary.class).load("c");
    }

    private SystemErrors() {}

    /** Whether the failure has this errno. */
    static boolean hasErrno(IOException failure, int number) {
        try {
            String actual = failure instanceof FileSystemException e ? e.getReason() : failure.getMessage();
            return message(number).equals(actual);
        } catch (LinkageError e) {
            return false; // the C library has another name, so the failure stays unclassified
        }
    }

    /** Whether the failure means a full disk or an exceeded quota. */
    public static boolean isOutOfSpace(IOException failure) {
        return hasErrno(failure, ENOSPC) || hasErrno(failure, EDQUOT);
    }

    /** The JDK's exception message for this errno. */
    static String message(int number) {
        Charset encoding = Charset.forName(System.getProperty("native.encoding"));
        return Loaded.C.strerror(number).getString(0, MAX_MESSAGE_BYTES, encoding);
    }
}
