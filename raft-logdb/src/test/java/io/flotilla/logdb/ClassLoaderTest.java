package io.flotilla.logdb;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.logdb.internal.NewEnvironment;
import io.flotilla.spi.LogDbException;
import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * The native library loads on a thread whose context class loader cannot see it, like a common-pool thread of a Spring
 * Boot application. Each test has its own class loader, so that it is the first to use lmdbjava.
 */
@Timeout(120)
class ClassLoaderTest {
    /** Runs inside the application's class loader. */
    public static final class Application {
        private Application() {}

        public static void openStore(Path directory) throws LogDbException {
            LmdbLogDb.factory().open(directory).close();
        }

        public static void createEnvironment(Path directory) throws IOException {
            NewEnvironment.makeIfAbsent(directory, "data.mdb", 0600);
        }
    }

    @Test
    void storeOpensWhenTheContextClassLoaderCannotSeeTheLibrary(@TempDir Path directory) throws Exception {
        call("openStore", directory, ClassLoader.getPlatformClassLoader());
    }

    @Test
    void stateMachineCreatesItsEnvironmentWithoutAContextClassLoader(@TempDir Path directory) throws Exception {
        call("createEnvironment", directory, null);
    }

    private static void call(String method, Path directory, @Nullable ClassLoader context) throws Exception {
        try (URLClassLoader loader = new URLClassLoader(classPath(), ClassLoader.getPlatformClassLoader())) {
            FutureTask<Boolean> task = new FutureTask<>(() -> {
                loader.loadClass(Application.class.getName())
                        .getMethod(method, Path.class)
                        .invoke(null, directory);
                assertThat(Thread.currentThread().getContextClassLoader()).isSameAs(context);
                return true;
            });
            Thread thread = new Thread(task);
            thread.setContextClassLoader(context);
            thread.start();
            task.get();
        }
        assertThat(directory.resolve("data.mdb")).exists();
    }

    private static URL[] classPath() throws IOException {
        List<URL> urls = new ArrayList<>();
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            urls.add(Path.of(entry).toUri().toURL());
        }
        return urls.toArray(URL[]::new);
    }
}
