package io.flotilla.rsm;

import io.flotilla.FlotillaException;
import io.flotilla.statemachine.CommandFailedException;
import io.flotilla.statemachine.DamagedStateException;
import io.flotilla.statemachine.StorageFullException;
import java.nio.file.FileSystemException;
import java.util.Arrays;
import java.util.List;

/**
 * Describes what a call into the application has thrown, for a status that every reader may see. The text of such an
 * exception may quote any tenant's data, so only its class is named. The caller must log the exception.
 */
public final class UserExceptions {
    /** Their text is about storage or memory, and is written for operators. */
    private static final List<Class<? extends Throwable>> PUBLIC_TYPES = List.of(
            CommandFailedException.class,
            DamagedStateException.class,
            StorageFullException.class,
            OutOfMemoryError.class);

    /** Flotilla's storage runs within the same calls, and its plain exceptions carry remedies. */
    private static final List<String> STORAGE_PACKAGES = List.of(
            "io.flotilla.host.",
            "io.flotilla.rsm.",
            "io.flotilla.snapshot.",
            "io.flotilla.rocksdb.",
            "io.flotilla.statemachine.directory.",
            "io.flotilla.statemachine.managed.",
            "org.rocksdb.");

    /** The JDK reports these errors of the operating system with a plain exception. */
    private static final List<String> SYSTEM_ERRORS = List.of(
            "No space left on device",
            "Disk quota exceeded",
            "Too many open files",
            "Read-only file system",
            "Input/output error");

    private static final List<String> JDK_PACKAGES = List.of("java.", "jdk.", "sun.");

    /** Causes can form a cycle. */
    private static final int MAX_CAUSES = 16;

    private UserExceptions() {}

    /** Returns the class, and the text only if that is not the application's. */
    public static String describe(Throwable thrown) {
        if (isPublic(thrown)) {
            return thrown.toString();
        }
        String reason =
                thrown instanceof FileSystemException file && SYSTEM_ERRORS.contains(String.valueOf(file.getReason()))
                        ? ": " + file.getReason()
                        : "";
        return thrown.getClass().getName() + reason + " (see the host's log)";
    }

    /** Returns the message of a failure that was made for its caller, without the text of the application's cause. */
    public static String messageOf(Throwable failure) {
        if (!(failure instanceof FlotillaException)) {
            return describe(failure);
        }
        String message = String.valueOf(failure.getMessage());
        Throwable cause = failure.getCause();
        for (int i = 0; cause != null && i < MAX_CAUSES; i++, cause = cause.getCause()) {
            message = message.replace(cause.toString(), describe(cause));
        }
        return message;
    }

    /** A wrapper may quote its cause, so all causes count. */
    private static boolean isPublic(Throwable thrown) {
        Throwable next = thrown;
        for (int i = 0; next != null && i < MAX_CAUSES; i++, next = next.getCause()) {
            Throwable each = next;
            if (PUBLIC_TYPES.stream().anyMatch(type -> type.isInstance(each))
                    || SYSTEM_ERRORS.contains(String.valueOf(each.getMessage()))) {
                return true;
            } else if (!comesFromStorage(each)) {
                return false;
            }
        }
        return next == null;
    }

    private static boolean comesFromStorage(Throwable thrown) {
        return Arrays.stream(thrown.getStackTrace())
                .map(StackTraceElement::getClassName)
                .filter(name -> JDK_PACKAGES.stream().noneMatch(name::startsWith))
                .limit(1)
                .anyMatch(name -> STORAGE_PACKAGES.stream().anyMatch(name::startsWith));
    }
}
