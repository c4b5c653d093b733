package io.flotilla.logdb.internal;

import java.net.URL;
import org.jspecify.annotations.Nullable;
import org.lmdbjava.Meta;

/** Loads LMDB's native library, whatever the state of the calling thread. Thread safe. */
final class LmdbLibrary {
    private LmdbLibrary() {}

    /**
     * Loads the library unless it is loaded. Call this before the first use of lmdbjava: it unpacks the library in a
     * static initializer, which the JVM never retries after a failure.
     *
     * <p>That initializer finds the library through the thread's context class loader, which on a common-pool thread
     * cannot see the jars of a Spring Boot or servlet application. An interrupt can break it too. This call therefore
     * replaces the class loader and clears the interrupt flag temporarily.
     *
     * @throws LinkageError if the library cannot be unpacked or loaded
     */
    static void load() {
        Thread thread = Thread.currentThread();
        ClassLoader original = thread.getContextClassLoader();
        boolean interrupted = Thread.interrupted();
        try {
            thread.setContextClassLoader(loaderOfNativeJar(original));
            var unused = Meta.version();
        } finally {
            thread.setContextClassLoader(original);
            if (interrupted) {
                thread.interrupt();
            }
        }
    }

    /** Prefers lmdbjava's own class loader. The context class loader remains a fallback for a separate native jar. */
    private static ClassLoader loaderOfNativeJar(@Nullable ClassLoader context) {
        return new ClassLoader(Meta.class.getClassLoader()) {
            @Override
            protected @Nullable URL findResource(String name) {
                return context == null ? null : context.getResource(name);
            }
        };
    }
}
