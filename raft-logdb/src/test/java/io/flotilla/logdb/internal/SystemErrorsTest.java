package io.flotilla.logdb.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.junit.jupiter.api.Test;

/** Holds in every language: run it with another {@code LANGUAGE} and see. */
class SystemErrorsTest {
    private static final int ENOSPC = 28;

    /** A device that has no space, ever. */
    private static final Path FULL = Path.of("/dev/full");

    @Test
    void errnoMessageMatchesThatOfAFailedWrite() throws IOException {
        assumeTrue(Files.isWritable(FULL), "this system has no " + FULL);
        try (FileChannel full = FileChannel.open(FULL, StandardOpenOption.WRITE)) {
            IOException failure = catchThrowableOfType(IOException.class, () -> full.write(ByteBuffer.allocate(1)));
            assertThat(failure).hasMessage(SystemErrors.message(ENOSPC));
            assertThat(SystemErrors.hasErrno(failure, ENOSPC)).isTrue();
            assertThat(SystemErrors.hasErrno(failure, SystemErrors.EDQUOT)).isFalse();
        }
    }

    @Test
    void quotaErrorIsRecognisedByItsMessage() {
        String words = SystemErrors.message(SystemErrors.EDQUOT);
        assertThat(SystemErrors.hasErrno(new IOException(words), SystemErrors.EDQUOT))
                .isTrue();
        assertThat(SystemErrors.hasErrno(new FileSystemException("a new file", null, words), SystemErrors.EDQUOT))
                .isTrue();
        assertThat(SystemErrors.hasErrno(new IOException(), SystemErrors.EDQUOT))
                .isFalse();
    }
}
