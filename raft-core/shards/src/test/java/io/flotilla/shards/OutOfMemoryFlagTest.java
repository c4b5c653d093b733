package io.flotilla.shards;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.flotilla.entities.Command;
import io.flotilla.entities.Context;
import io.flotilla.entities.Entities;
import io.flotilla.entities.Entity;
import io.flotilla.entities.EntityClient;
import io.flotilla.entities.Kind;
import io.flotilla.entities.Query;
import io.flotilla.entities.View;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** A real server in a child JVM with {@code -Dflotilla.exitOnOutOfMemoryError=true}. */
@Tag("slow")
class OutOfMemoryFlagTest {
    private static final int HUGE = 1_000_000_000;

    @Kind("loan")
    static final class Loan extends Entity<Loan.State> {
        record State(int size) {}

        record Plan(int size) implements Command<Integer> {}

        record Preview(int size) implements Query<Integer> {}

        record FillHeap() implements Command<Void> {}

        private Object @Nullable [] retained;

        int on(Plan plan, Context<State> loan) {
            return loan.set(new State(new long[plan.size].length)).size;
        }

        int on(Preview preview, View<State> loan) {
            return new long[preview.size].length;
        }

        /** It stays runnable, and leaves no heap to the server's threads. */
        void on(FillHeap fill, Context<State> loan) {
            int bytes = 64 << 10;
            while (true) {
                try {
                    retained = new Object[] {retained, new byte[bytes]};
                } catch (OutOfMemoryError e) {
                    bytes /= 16;
                }
                for (long endNs = System.nanoTime() + 8L * bytes; System.nanoTime() - endNs < 0; ) {
                    Thread.onSpinWait();
                }
            }
        }
    }

    /** The child JVM. */
    static final class Child {
        private Child() {}

        public static void main(String[] args) throws Exception {
            ((Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME)).setLevel(Level.WARN);
            var shop = new EntityServer(Path.of(args[0]), "shop", Entities.of(new Loan()));
            var loans = EntityClient.of(shop.shards, Loan.class);
            print("huge command", loans.call("ada", new Loan.Plan(HUGE)));
            print("huge query", loans.query("ada", new Loan.Preview(HUGE)));
            print("small command", loans.call("ada", new Loan.Plan(12)));
            var unused = loans.call("bob", new Loan.FillHeap());
            shop.server.awaitShutdown();
        }

        private static void print(String name, CompletableFuture<Integer> call) {
            String outcome = call.handle((size, failure) -> String.valueOf(failure == null ? size : failure))
                    .join();
            System.out.println(name + ": " + outcome);
        }
    }

    @Test
    void hugeAllocationFailsItsCallAndAFullHeapEndsTheServer(@TempDir Path root) throws Exception {
        Path log = root.resolve("child.log");
        Process child = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx96m",
                        "-XX:+UseSerialGC",
                        "-XX:TieredStopAtLevel=1",
                        "-Dflotilla.exitOnOutOfMemoryError=true",
                        "-Djava.io.tmpdir=" + root,
                        "-cp",
                        System.getProperty("java.class.path"),
                        Child.class.getName(),
                        root.toString())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        boolean exited;
        try {
            exited = child.waitFor(50, TimeUnit.SECONDS);
        } finally {
            child.destroyForcibly().waitFor();
        }

        String output = Files.readString(log);
        assertThat(exited).as(output).isTrue();
        assertThat(output)
                .containsPattern("huge command: .*CallFailed.*OutOfMemoryError")
                .containsPattern("huge query: .*LookupFailed.*OutOfMemoryError")
                .containsSubsequence(
                        "small command: 12",
                        "during one command of key \"loan/bob\"",
                        "Terminating, because a thread of Flotilla is out of memory");
        assertThat(child.exitValue()).isEqualTo(3);
    }
}
