package io.flotilla.server.settings;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.Charset;
import java.nio.charset.CoderResult;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Reads a text file. Its byte order mark decides between UTF-8 and UTF-16; without one, it is UTF-8. */
public final class TextFile {
    /** Far above any file of settings, rules or certificates, and small enough for the smallest heap. */
    public static final int MAX_BYTES = 4 << 20;

    private static final List<Character> UTF_16_MARKS = List.of('\ufeff', '\ufffe');

    private TextFile() {}

    /**
     * Returns the text without a byte-order mark.
     *
     * @throws IOException if the file is too large, or cannot be read or decoded; a decoding error names the line
     */
    public static String read(Path file) throws IOException {
        return read(file, MAX_BYTES);
    }

    public static String read(Path file, int maxBytes) throws IOException {
        byte[] bytes = readBytes(file, maxBytes);
        boolean isUtf16 = bytes.length >= 2
                && UTF_16_MARKS.contains(ByteBuffer.wrap(bytes).getChar());
        Charset charset = isUtf16 ? StandardCharsets.UTF_16 : StandardCharsets.UTF_8;
        CharBuffer decoded = CharBuffer.allocate(bytes.length);
        CoderResult result = charset.newDecoder().decode(ByteBuffer.wrap(bytes), decoded, true);
        String text = decoded.flip().toString();
        int zero = text.indexOf(0);
        if (zero >= 0) {
            throw undecodable(text.substring(0, zero), "has a zero byte (it may be UTF-16 without a byte order mark)");
        } else if (result.isError()) {
            throw undecodable(text, "is not " + charset + " (it may use a Windows code page)");
        }
        return text.startsWith("\ufeff") ? text.substring(1) : text;
    }

    private static IOException undecodable(String textBefore, String cause) {
        long line = 1 + textBefore.chars().filter(c -> c == '\n').count();
        return new IOException("line " + line + " " + cause + "; save the file as UTF-8");
    }

    /** Returns the undecoded contents. It stops at the limit, because a pipe or device has no size to check first. */
    public static byte[] readBytes(Path file) throws IOException {
        return readBytes(file, MAX_BYTES);
    }

    private static byte[] readBytes(Path file, int maxBytes) throws IOException {
        if (Files.size(file) > maxBytes) {
            throw new IOException(tooLarge(file, maxBytes));
        }
        // The wrapper only reads. In some JDKs, the file's own readNBytes also seeks, which fails on a pipe.
        try (InputStream in = new DataInputStream(Files.newInputStream(file))) {
            byte[] bytes = in.readNBytes(maxBytes + 1);
            if (bytes.length > maxBytes) {
                throw new IOException(tooLarge(file, maxBytes));
            }
            return bytes;
        }
    }

    /** The message for a file above {@link #MAX_BYTES}. */
    public static String tooLarge(Path file) {
        return tooLarge(file, MAX_BYTES);
    }

    private static String tooLarge(Path file, int maxBytes) {
        return file + " is larger than " + maxBytes + " bytes; check that it is the right file";
    }
}
