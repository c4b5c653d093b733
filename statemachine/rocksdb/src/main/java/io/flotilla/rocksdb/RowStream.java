package io.flotilla.rocksdb;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.StoppedException;
import io.flotilla.statemachine.directory.RowLoader;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import java.util.zip.CheckedOutputStream;

/**
 * The snapshot of a state in a shared store. Numbers are big endian. Only one row at a time is on the heap.
 *
 * <pre>
 * u8[8] "FLOTROW1", i64 applied index, i64 group time
 * for each row, in ascending order:   i32 length of the key, i32 length of the value, key, value
 * i32 -1, u32 CRC32C of all earlier bytes
 * </pre>
 */
final class RowStream {
    private static final byte[] MAGIC = RowLoader.MAGIC.getBytes(US_ASCII);
    private static final int END = -1;

    private RowStream() {}

    static void write(SnapshotView view, LastApplied progress, OutputStream target, StopSignal stop)
            throws IOException, StoppedException {
        CRC32C checksum = new CRC32C();
        DataOutputStream out =
                new DataOutputStream(new BufferedOutputStream(new CheckedOutputStream(target, checksum)));
        out.write(MAGIC);
        out.writeLong(progress.index());
        out.writeLong(progress.timeMs());
        view.forEachRow(stop, (key, value) -> {
            out.writeInt(key.length);
            out.writeInt(value.length);
            out.write(key);
            out.write(value);
        });
        out.writeInt(END);
        out.flush();
        out.writeInt((int) checksum.getValue());
        out.flush();
    }

    /** Whether the next bytes are the first of this format. It consumes none. */
    static boolean isNext(BufferedInputStream in) throws IOException {
        in.mark(MAGIC.length);
        boolean matches = Arrays.equals(in.readNBytes(MAGIC.length), MAGIC);
        in.reset();
        return matches;
    }

    /** The rows are known to be intact only when this returns. */
    static <E extends Exception> LastApplied read(InputStream source, StopSignal stop, SnapshotView.RowSink<E> sink)
            throws IOException, StoppedException, E {
        CRC32C checksum = new CRC32C();
        DataInputStream in = new DataInputStream(new CheckedInputStream(new BufferedInputStream(source), checksum));
        if (!Arrays.equals(in.readNBytes(MAGIC.length), MAGIC)) {
            throw new IOException("the snapshot's rows are damaged: they do not start with " + RowLoader.MAGIC);
        }
        try {
            LastApplied progress = new LastApplied(in.readLong(), in.readLong());
            for (int keyLength = in.readInt(); keyLength != END; keyLength = in.readInt()) {
                stop.throwIfStopped();
                int valueLength = in.readInt();
                sink.accept(readField(in, keyLength), readField(in, valueLength));
            }
            int expected = (int) checksum.getValue();
            if (in.readInt() != expected) {
                throw new IOException("the snapshot's rows are damaged: their checksum does not match");
            }
            return progress;
        } catch (EOFException e) {
            throw new IOException("the snapshot's rows are damaged: they end early", e);
        }
    }

    /** Allocates only as much as arrives, whatever the length claims. */
    private static byte[] readField(InputStream in, int length) throws IOException {
        if (length < 0) {
            throw new IOException("the snapshot's rows are damaged: a length is " + length);
        }
        byte[] field = in.readNBytes(length);
        if (field.length < length) {
            throw new EOFException();
        }
        return field;
    }
}
