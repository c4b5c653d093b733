package io.flotilla.statemachine.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Assumptions;

/** See {@link CrashDisk#powerFailure}. */
final class LoopDisk implements CrashDisk {
    /** Turns off the writes with which ext4 protects programs that omit fsync. */
    private static final String OPTIONS = "loop,noauto_da_alloc,commit=600";

    private final Path scratch;
    private final List<Path> mounted = new ArrayList<>();

    LoopDisk(Path scratch, int megabytes) throws IOException, InterruptedException {
        this.scratch = scratch;
        try (RandomAccessFile file = new RandomAccessFile(image("running").toFile(), "rw")) {
            file.setLength((long) megabytes << 20);
        }
        Path contents = scratch.resolve("contents");
        Files.createDirectories(contents.resolve("state"));
        Assumptions.assumeTrue(
                SmallDisk.run(
                                "mkfs.ext4",
                                "-q",
                                "-d",
                                contents.toString(),
                                image("running").toString())
                        && mount("running"),
                "cannot create and mount an ext4 file system here");
    }

    @Override
    public Path directory() {
        return scratch.resolve("running/state");
    }

    @Override
    public Path crash() throws IOException, InterruptedException {
        Files.copy(image("running"), image("crashed"));
        assertThat(mount("crashed")).as("the copy of the device can be mounted").isTrue();
        return scratch.resolve("crashed/state");
    }

    private boolean mount(String name) throws IOException, InterruptedException {
        Path path = Files.createDirectories(scratch.resolve(name));
        return SmallDisk.run("mount", "-o", OPTIONS, image(name).toString(), path.toString()) && mounted.add(path);
    }

    private Path image(String name) {
        return scratch.resolve(name + ".image");
    }

    @Override
    public void close() throws InterruptedException {
        for (Path path : mounted) {
            // A lazy unmount, because a shared database may stay open after its state machines have closed.
            assertThat(SmallDisk.run("umount", "-l", path.toString())).isTrue();
        }
    }
}
