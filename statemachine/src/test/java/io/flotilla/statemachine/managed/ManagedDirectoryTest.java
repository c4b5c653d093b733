package io.flotilla.statemachine.managed;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.statemachine.SnapshotAbortedException;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.testkit.CommandList;
import io.flotilla.statemachine.testkit.FileCounter;
import io.flotilla.statemachine.testkit.fs.CrashFileSystem;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ManagedDirectoryTest {
    private CrashFileSystem disk = new CrashFileSystem(1);
    private Supplier<FileCounter> machines = () -> new FileCounter(100);

    private ManagedStateMachine make() throws Exception {
        return StateMachineFactory.inDirectory(disk.getPath("/data/state"), (group, replica) -> machines.get())
                .make(7, 2);
    }

    private ManagedStateMachine withCommands(int count) throws Exception {
        ManagedStateMachine machine = make();
        machine.open(ThreadRules.NEVER);
        machine.update(new CommandList(1, Collections.nCopies(count, new byte[1])));
        machine.sync();
        return machine;
    }

    private List<String> entries() throws IOException {
        try (Stream<Path> all = Files.list(disk.getPath("/data/state/7-2"))) {
            return all.map(each -> String.valueOf(each.getFileName())).toList();
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 30, 50, 70, 100})
    void powerFailureAtAnyStepOfARestoreLeavesTheOldStateOrTheNew(int survivalPercent) throws Exception {
        ByteArrayOutputStream snapshot = new ByteArrayOutputStream();
        ManagedStateMachine source = withCommands(9);
        source.saveSnapshot(source.prepareSnapshot(), snapshot, ThreadRules.NO_FILES, ThreadRules.NEVER);
        boolean restored = false;
        int steps = 0;
        for (; !restored || disk.isOff(); steps++) {
            disk = new CrashFileSystem(steps);
            ManagedStateMachine target = withCommands(3);
            disk.cutPowerAfter(steps);
            try {
                target.recoverFromSnapshot(
                        new ByteArrayInputStream(snapshot.toByteArray()), List.of(), ThreadRules.NEVER);
                restored = !disk.isOff();
            } catch (IOException e) {
                assertThat(disk.isOff()).isTrue();
            }
            disk.crash(survivalPercent);

            long index = make().open(ThreadRules.NEVER);

            assertThat(index).as("after %d steps", steps).isIn(restored ? List.of(9L) : List.of(3L, 9L));
            assertThat(entries()).hasSize(2).contains("CURRENT");
            disk.crash(0);
            assertThat(make().open(ThreadRules.NEVER))
                    .as("after a second power failure")
                    .isEqualTo(index);
        }
        assertThat(steps).isGreaterThan(30);
    }

    @Test
    void lastLookupClosesTheStateMachine() throws Exception {
        CompletableFuture<Boolean> entered = new CompletableFuture<>();
        CompletableFuture<Object> answer = new CompletableFuture<>();
        AtomicBoolean closed = new AtomicBoolean();
        machines = () -> new FileCounter(1) {
            @Override
            public Object lookup(Object query) {
                entered.complete(true);
                return answer.join();
            }

            @Override
            public void close() {
                closed.set(true);
            }
        };
        ManagedStateMachine machine = withCommands(1);
        FutureTask<Object> lookup = new FutureTask<>(() -> machine.lookup("count"));
        new Thread(lookup).start();
        entered.get(30, SECONDS);

        machine.close();

        assertThat(closed).isFalse();
        assertThatThrownBy(() -> machine.lookup("count")).isInstanceOf(IllegalStateException.class);
        answer.complete("done");
        assertThat(lookup.get(30, SECONDS)).isEqualTo("done");
        assertThat(closed).isTrue();
    }

    @Test
    void failedCheckpointAbortsOnlyTheSnapshotAndIsDeleted() throws Exception {
        machines = () -> new FileCounter(1) {
            @Override
            public void checkpoint(Path target) throws IOException {
                super.checkpoint(target);
                throw new IOException("no space");
            }
        };
        assertThatThrownBy(withCommands(1)::prepareSnapshot)
                .isInstanceOf(SnapshotAbortedException.class)
                .hasMessageContaining("no space");
        assertThat(entries()).containsExactly("CURRENT", "initial");
    }

    @Test
    void generationsAreNotDeletedIfThePointerIsLost() throws Exception {
        withCommands(1).close();
        Files.move(disk.getPath("/data/state/7-2/initial"), disk.getPath("/data/state/7-2/received"));
        assertThatThrownBy(() -> make().open(ThreadRules.NEVER)).hasMessageContaining("the replica's state is missing");
        Files.delete(disk.getPath("/data/state/7-2/CURRENT"));
        assertThatThrownBy(() -> make().open(ThreadRules.NEVER))
                .hasMessageContaining("holds received, but no file CURRENT");
        assertThat(entries()).containsExactly("received");
    }
}
