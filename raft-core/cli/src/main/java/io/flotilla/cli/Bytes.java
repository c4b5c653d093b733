package io.flotilla.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.FlotillaException;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Users' bytes as text: printable ASCII as it is, a backslash twice, and any other byte as {@code \xNN}. */
final class Bytes {
    private static final Pattern ESCAPE = Pattern.compile("\\\\(\\\\|x\\p{XDigit}{2})?");

    private Bytes() {}

    static String escape(byte[] bytes) {
        StringBuilder text = new StringBuilder();
        for (byte each : bytes) {
            if (each == '\\') {
                text.append("\\\\");
            } else if (each >= ' ' && each <= '~') {
                text.append((char) each);
            } else {
                text.append("\\x").append(HexFormat.of().toHexDigits(each));
            }
        }
        return text.toString();
    }

    /** As {@link #escape}, for the name of a group. A space at either end is escaped too, because it is invisible. */
    static String escapeName(String name) {
        return escape(name.getBytes(UTF_8)).replaceAll("^ | $", "\\\\x20");
    }

    /** As {@link #unescape}, but a backslash that starts no escape stands for itself. */
    static String unescapeName(String text) {
        String strict = ESCAPE.matcher(text).replaceAll(escape -> escape.group(1) == null ? "$0$0" : "$0");
        try {
            return UTF_8.newDecoder().decode(ByteBuffer.wrap(unescape(strict))).toString();
        } catch (CharacterCodingException e) {
            throw new FlotillaException.InvalidRequest("the escapes of the name " + text
                    + " are not UTF-8; copy it from flotilla names, and write a backslash twice");
        }
    }

    /** Reads a key, so that a printed one can be typed again. Other characters count in UTF-8. */
    static byte[] unescape(String text) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        Matcher escape = ESCAPE.matcher(text);
        int end = 0;
        for (; escape.find(); end = escape.end()) {
            String code = escape.group(1);
            if (code == null) {
                throw new FlotillaException.InvalidRequest("in a key, write a backslash twice, and a byte as \\xNN");
            }
            bytes.writeBytes(text.substring(end, escape.start()).getBytes(UTF_8));
            bytes.write(code.length() == 1 ? '\\' : HexFormat.fromHexDigits(code, 1, 3));
        }
        bytes.writeBytes(text.substring(end).getBytes(UTF_8));
        return bytes.toByteArray();
    }
}
