package io.flotilla.example.kv.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.example.infrastructure.ChildJvm;
import io.flotilla.logdb.internal.ByteViewProxy;
import io.flotilla.statemachine.testkit.CommandList;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.agrona.DirectBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.lmdbjava.Env;
import org.lmdbjava.EnvFlags;
import org.lmdbjava.Txn;

/** LMDB does not reuse the pages that a reader may see. That must end when the reader's process dies. */
@Tag("slow")
class KilledReaderTest {
    private static final int VALUE_BYTES = 1 << 20;

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    Path directory;

    /** A tool that reads the store beside its node until it is killed. */
    static final class Tool {
        private Tool() {}

        public static void main(String[] arguments) throws IOException {
            try (Env<DirectBuffer> env = Env.builder(ByteViewProxy.INSTANCE)
                            .flags(EnvFlags.MDB_RDONLY_ENV, EnvFlags.MDB_NOTLS)
                            .open(Path.of(arguments[0]));
                    Txn<DirectBuffer> txn = env.txnRead()) {
                System.out.println("reads " + txn.id());
                int end = System.in.read();
                System.exit(end);
            }
        }
    }

    @Test
    void doesNotMakeTheFileGrow() throws Exception {
        try (KvStore store = KvStore.open(directory, "test")) {
            rewrite(store, 1, 4);
            readAndDie();
            long before = Files.size(directory.resolve("data.mdb"));
            rewrite(store, 5, 60);
            assertThat(Files.size(directory.resolve("data.mdb"))).isLessThan(before + 10 * VALUE_BYTES);
        }
    }

    private static void rewrite(KvStore store, int first, int last) throws Exception {
        for (int i = first; i <= last; i++) {
            KvCommand put = KvCommand.put(new byte[] {1}, new byte[VALUE_BYTES - 100_000]);
            new KvStateMachine(store, 1).update(new CommandList(i, List.of(put.encode())));
            store.sync();
        }
    }

    private void readAndDie() throws Exception {
        List<String> command = ChildJvm.command(Tool.class);
        command.add(directory.toString());
        Process tool = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        try {
            assertThat(tool.inputReader().readLine()).startsWith("reads ");
        } finally {
            tool.destroyForcibly().waitFor();
        }
    }
}
