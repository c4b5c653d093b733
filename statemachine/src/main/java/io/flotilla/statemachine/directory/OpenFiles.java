package io.flotilla.statemachine.directory;

import com.sun.management.UnixOperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The file descriptors of this process at one moment.
 *
 * @param limit {@link Long#MAX_VALUE} if the platform does not tell
 */
public record OpenFiles(long open, long limit) {
    private static final OpenFiles UNKNOWN = new OpenFiles(0, Long.MAX_VALUE);

    /** Counts them, in time proportional to their number. Touches no disk. */
    public static OpenFiles measure() {
        try {
            if (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix) {
                long limit = unix.getMaxFileDescriptorCount();
                try {
                    return limit <= 0 ? UNKNOWN : new OpenFiles(unix.getOpenFileDescriptorCount(), limit);
                } catch (InternalError e) { // counting needs a descriptor too, and the proc file system
                    return Files.isDirectory(Path.of("/proc/self/fd")) ? new OpenFiles(limit, limit) : UNKNOWN;
                }
            }
            return UNKNOWN;
        } catch (LinkageError e) {
            return UNKNOWN; // the runtime lacks the module jdk.management
        }
    }

    /** Says what is missing unless {@code needed} descriptors are free; otherwise empty. */
    public String shortage(long needed) {
        return limit - open >= needed
                ? ""
                : open + " of " + limit + " file descriptors are in use, and " + needed
                        + " must be free; raise the limit (ulimit -n)";
    }
}
