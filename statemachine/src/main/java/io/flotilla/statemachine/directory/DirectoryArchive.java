package io.flotilla.statemachine.directory;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A directory as one byte stream, which is computed from its files and can be read at any position. Immutable.
 *
 * <pre>
 * u8[8] "FLOTDIR1"
 * for each directory, before its content:   u8 1, u16 length, name
 * for each file:                            u8 2, u16 length, name, i64 length, content
 * u8 0
 * </pre>
 *
 * <p>Numbers are little endian. A name is a relative path in UTF-8, with {@code /} between its parts.
 */
public final class DirectoryArchive {
    static final byte[] MAGIC = {'F', 'L', 'O', 'T', 'D', 'I', 'R', '1'};
    static final byte END = 0;
    static final byte DIRECTORY = 1;
    static final byte FILE = 2;
    static final int MAX_NAME_BYTES = 4096;

    /** The JDK copies each read and write through a direct buffer of its size, which the thread then keeps. */
    static final int IO_BYTES = 256 << 10;

    /** Bytes that the archive adds, followed by the content of a file unless that is null. */
    @SuppressWarnings("ArrayRecordComponent") // instances are never compared
    private record Part(byte[] head, @Nullable Path file, long fileBytes) {}

    private final List<Part> parts = new ArrayList<>();
    /** The position of each part, and then the length of the stream. */
    private final long[] positions;

    /**
     * Lists a directory. Blocks.
     *
     * @throws IOException if it holds anything but regular files and directories
     */
    public DirectoryArchive(Path directory) throws IOException {
        parts.add(new Part(MAGIC, null, 0));
        addEntries(directory, "");
        parts.add(new Part(new byte[] {END}, null, 0));
        positions = new long[parts.size() + 1];
        for (int i = 0; i < parts.size(); i++) {
            positions[i + 1] = positions[i] + parts.get(i).head.length + parts.get(i).fileBytes;
        }
    }

    private void addEntries(Path directory, String prefix) throws IOException {
        for (Path entry : Directories.list(directory)) {
            String name = prefix + entry.getFileName();
            BasicFileAttributes found =
                    Files.readAttributes(entry, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
            if (found.isDirectory()) {
                parts.add(new Part(head(DIRECTORY, name, 0).array(), null, 0));
                addEntries(entry, name + "/");
            } else if (found.isRegularFile()) {
                parts.add(new Part(
                        head(FILE, name, Long.BYTES).putLong(found.size()).array(), entry, found.size()));
            } else {
                throw new IOException(entry
                        + " is a link or a special file; a checkpoint may hold only regular files and directories");
            }
        }
    }

    private static ByteBuffer head(byte type, String name, int moreBytes) throws IOException {
        requireValidName(name);
        byte[] encoded = name.getBytes(UTF_8);
        return ByteBuffer.allocate(Byte.BYTES + Short.BYTES + encoded.length + moreBytes)
                .order(ByteOrder.LITTLE_ENDIAN)
                .put(type)
                .putShort((short) encoded.length)
                .put(encoded);
    }

    static void requireMagic(byte[] start) throws IOException {
        if (!Arrays.equals(start, MAGIC)) {
            throw otherType();
        }
    }

    static IOException otherType() {
        return new IOException("the snapshot holds no directory; a state machine of another type has written it."
                + " A group needs the same kind of store on all its hosts");
    }

    /** Reads the start of a stream, and returns the name of its first entry; empty unless it is an archive. */
    public static String firstName(InputStream in) throws IOException {
        int headBytes = MAGIC.length + Byte.BYTES + Short.BYTES;
        byte[] head = in.readNBytes(headBytes);
        if (head.length < headBytes || !Arrays.equals(head, 0, MAGIC.length, MAGIC, 0, MAGIC.length)) {
            return "";
        }
        short length = ByteBuffer.wrap(head).order(ByteOrder.LITTLE_ENDIAN).getShort(headBytes - Short.BYTES);
        return new String(in.readNBytes(Short.toUnsignedInt(length)), UTF_8);
    }

    /** Refuses a name that could lead out of the directory, or that not every host would read alike. */
    static void requireValidName(String name) throws IOException {
        boolean valid = name.getBytes(UTF_8).length <= MAX_NAME_BYTES
                && name.chars().noneMatch(each -> each == 0 || each == '\\' || each == 0xFFFD)
                && Arrays.stream(name.split("/", -1))
                        .noneMatch(part -> part.isEmpty() || part.equals(".") || part.equals(".."));
        if (!valid) {
            throw new IOException("a snapshot cannot hold the name \"" + name.replaceAll("\\p{Cntrl}", "?")
                    + "\": it must be a relative path in UTF-8 of at most " + MAX_NAME_BYTES
                    + " bytes, without \".\", \"..\" or backslashes");
        }
    }

    /** The length of the stream in bytes. */
    public long length() {
        return positions[parts.size()];
    }

    public Reader newReader() {
        return new Reader();
    }

    /** Reads the stream, with at most one open file. Not thread safe. */
    public final class Reader implements Closeable {
        private @Nullable FileChannel channel;
        private int openPart = -1;

        private Reader() {}

        /**
         * Reads exactly {@code length} bytes, which must lie within the stream. Blocks.
         *
         * @throws IOException if a file is gone or has become shorter
         */
        public void readFully(long position, byte[] target, int offset, int length) throws IOException {
            for (int done = 0; done < length; ) {
                done += read(position + done, target, offset + done, length - done);
            }
        }

        private int read(long position, byte[] target, int offset, int length) throws IOException {
            int found = Arrays.binarySearch(positions, position);
            int number = found >= 0 ? found : -found - 2;
            Part part = parts.get(number);
            long within = position - positions[number];
            if (part.file == null || within < part.head.length) {
                int count = Math.min(length, part.head.length - (int) within);
                System.arraycopy(part.head, (int) within, target, offset, count);
                return count;
            }
            if (channel == null || openPart != number) {
                close();
                channel = FileChannel.open(part.file, StandardOpenOption.READ, LinkOption.NOFOLLOW_LINKS);
                openPart = number;
            }
            long filePosition = within - part.head.length;
            int wanted = (int) Math.min(Math.min(length, IO_BYTES), part.fileBytes - filePosition);
            int count = channel.read(ByteBuffer.wrap(target, offset, wanted), filePosition);
            if (count <= 0) {
                throw new IOException(part.file + " had " + part.fileBytes + " bytes, but now ends at " + filePosition
                        + "; the files of a checkpoint must not change");
            }
            return count;
        }

        /** Writes the whole stream. Blocks. */
        public void transferTo(OutputStream out) throws IOException {
            byte[] buffer = new byte[(int) Math.min(IO_BYTES, length())];
            for (long position = 0; position < length(); position += buffer.length) {
                int count = (int) Math.min(buffer.length, length() - position);
                readFully(position, buffer, 0, count);
                out.write(buffer, 0, count);
            }
        }

        @Override
        public void close() throws IOException {
            FileChannel open = channel;
            channel = null;
            if (open != null) {
                open.close();
            }
        }
    }
}
