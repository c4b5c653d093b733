package io.flotilla.example.kv;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.example.infrastructure.ChildJvm;
import io.flotilla.example.kv.client.KvClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** How {@code flotilla-kv lock} starts and stops its command. */
@Tag("long")
@Tag("release")
class LockCommandTest extends NodesTestBase {
    /** Ignores SIGTERM, and after two seconds keeps appending to the file $0. */
    private static final String WORKER = "(trap '' TERM; sleep 2; while echo >> $0; do sleep 0.05; done) & ";

    private final List<ProcessHandle> started = new ArrayList<>();

    @BeforeEach
    void startNode() {
        nodes.start(nodes.members(1) + " --groups=1", 1);
    }

    @AfterEach
    void killProcesses() {
        started.forEach(ProcessHandle::destroyForcibly);
    }

    @Test
    void optionsAfterTheProgramBelongToIt() {
        assertThat(nodes.cli(1, "lock", "l", "--ttl=9s", "test", "-h", "/").exitCode())
                .isEqualTo(1);
        nodes.succeeds(1, "lock", "l", "test", "--ttl=x", "=", "--ttl=x");
        nodes.fails(2, 1, "lock", "l", "--tll=9s", "--", "true");
        nodes.fails(2, 1, "lock", "l", "--");
    }

    /** Ctrl-C, timeout(1) and systemd signal the command too, so it can exit before its children are listed. */
    @Test
    void signalThatAlsoEndsTheCommandStopsItsChildren() throws Exception {
        Process holder = hold(WORKER + "wait");
        holder.children().forEach(ProcessHandle::destroy);
        holder.destroy();
        try (KvClient client = nodes.client(1)) {
            client.lock("l", Duration.ofSeconds(10)).join().close();
        }
        assertThat(workerRuns()).isFalse();
        assertThat(holder.waitFor()).isEqualTo(143);
    }

    @Test
    void manyChildrenAreKilledBeforeTheLockCanExpire() throws Exception {
        Process holder = hold("trap '' TERM; for i in $(seq 800); do sleep 100 & done; " + WORKER + "wait");
        nodes.stop(1);
        holder.waitFor(5, TimeUnit.SECONDS);
        assertThat(workerRuns()).isFalse();
        assertThat(holder.waitFor()).isEqualTo(7);
    }

    @Test
    void commandThatExitsByItselfMayLeaveADaemon() throws Exception {
        Process holder = hold(WORKER + "read line; exit 42");
        holder.getOutputStream().close();
        assertThat(holder.waitFor()).isEqualTo(42);
        TestNodes.await(() -> assertThat(workerRuns()).isTrue());
    }

    /** The children read the holder's input, so none outlives the test. */
    @Test
    void commandThatKeepsStartingChildrenIsKilled() throws Exception {
        Process holder = start("trap '' TERM; exec 3<&0; for i in $(seq 4000); do read line <&3 & "
                + "[ $i -lt 500 ] || { echo >> $0; sleep 0.002; }; done; touch $0.finished; wait");
        TestNodes.await(() -> assertThat(output()).exists());
        nodes.succeeds(1, "del", "l");
        assertThat(holder.waitFor()).isEqualTo(7);
        assertThat(directory.resolve("work.finished")).doesNotExist();
    }

    @Test
    void lossAfterTheCommandHasExitedKeepsItsExitCodeAndDaemon() throws Exception {
        Process holder = hold(WORKER + "read line; exit 42");
        ProcessHandle command = holder.children().findFirst().orElseThrow();
        try (KvClient client = nodes.client(1)) {
            // Renewals are 1 s apart, so the next one finds the key deleted 0.4 s after the exit.
            long revision = client.get("l").join().getRevision();
            client.awaitChange("l", revision, TestNodes.TIMEOUT).join();
            assertThat(holder.waitFor(600, TimeUnit.MILLISECONDS)).isFalse();
            holder.getOutputStream().close();
            TestNodes.await(() -> assertThat(command.isAlive()).isFalse());
            client.remove("l").join();
        }
        assertThat(holder.waitFor()).isEqualTo(42);
        TestNodes.await(() -> assertThat(workerRuns()).isTrue());
    }

    private Process hold(String script) throws IOException {
        Process holder = start(script);
        try {
            TestNodes.await(() -> assertThat(output()).exists());
        } finally {
            holder.descendants().forEach(started::add);
        }
        return holder;
    }

    private Process start(String script) throws IOException {
        List<String> command = ChildJvm.bareCommand(KvNode.class);
        command.addAll(List.of("lock", "l", "--ttl=5s", "--endpoints=" + nodes.http(1)));
        command.addAll(List.of("--", "sh", "-c", script, output().toString()));
        Process holder = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("log").toFile())
                .start();
        started.add(holder.toHandle());
        return holder;
    }

    private boolean workerRuns() throws IOException {
        long before = Files.size(output());
        try {
            Awaitility.await().atMost(Duration.ofSeconds(1)).until(() -> Files.size(output()) > before);
            return true;
        } catch (ConditionTimeoutException e) {
            return false;
        }
    }

    private Path output() {
        return directory.resolve("work");
    }
}
