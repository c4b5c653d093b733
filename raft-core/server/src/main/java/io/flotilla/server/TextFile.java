package io.flotilla.server;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.CoderResult;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/** Reads a UTF-8 or UTF-16 text file, with or without a byte-order mark. */
public final class TextFile {
    /** Far above any file of settings, rules or certificates, and small enough for the smallest heap. */
    public static final int MAX_BYTES = 4 << 20;

    private static final char BYTE_ORDER_MARK = '\ufeff';

    private TextFile() {}

    /**
     * Returns the text without a byte-order mark.
     *
     * @throws IOException if the file is too large, or cannot be read or decoded; a decoding error names the line
     */
    public static String read(Path file) throws IOException {
        return read(file, MAX_BYTES);
    }

    static String read(Path file, int maxBytes) throws IOException {
        byte[] bytes = readBytes(file, maxBytes);
        Charset charset = charset(bytes);
        CharBuffer text = CharBuffer.allocate(bytes.length);
        ByteBuffer in = ByteBuffer.wrap(bytes);
        CoderResult result = charset.newDecoder().decode(in, text, true);
        text.flip();
        if (result.isError()) {
            throw new CharacterCodingException() {
                private static final long serialVersionUID = 1;

                @Override
                public String getMessage() {
                    long line = 1 + text.chars().filter(c -> c == '\n').count();
                    return "line " + line + " is not " + charset
                            + " (it may use a Windows code page); save the file as UTF-8";
                }
            };
        }
        return text.length() > 0 && text.charAt(0) == BYTE_ORDER_MARK
                ? text.subSequence(1, text.length()).toString()
                : text.toString();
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

    /**
     * Detects the encoding. A file starts with a byte-order mark or an ASCII character, which has a zero byte in
     * UTF-16.
     */
    private static Charset charset(byte[] bytes) {
        if (bytes.length < 2) {
            return StandardCharsets.UTF_8;
        }
        int first = bytes[0] & 0xff;
        int second = bytes[1] & 0xff;
        if ((first == 0xfe && second == 0xff) || (first == 0 && second != 0)) {
            return StandardCharsets.UTF_16BE;
        }
        return (first == 0xff && second == 0xfe) || (first != 0 && second == 0)
                ? StandardCharsets.UTF_16LE
                : StandardCharsets.UTF_8;
    }
}
