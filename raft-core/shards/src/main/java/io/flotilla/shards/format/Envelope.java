package io.flotilla.shards.format;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.FlotillaException;
import io.flotilla.LeaderInfo;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The framing of users' commands and queries, and of all answers. An answer without data is null. */
public final class Envelope {
    public static final int MAX_RETENTION_SECONDS = 30 * 24 * 3_600;

    /** The longest reason of a recorded failure. */
    public static final int MAX_REASON_CHARS = 1_000;

    private static final byte[] NO_ID = {};
    private static final byte DATA = 0;
    private static final byte REFUSED = 1;
    private static final byte ERROR = 2;
    private static final byte UNSUPPORTED = 3;
    private static final byte REUSED_ID = 4;
    private static final byte REJECTED = 5;
    private static final byte FAILED = 6;
    private static final byte NOT_YET = 7;
    /** In a query, this takes the place of the repair count. */
    private static final byte MAY_WAIT = 1;

    private static final Pattern REJECTION = Pattern.compile("([A-Za-z0-9._-]{1,64})(?:: (.*))?", Pattern.DOTALL);
    private static final String REUSED_ID_MESSAGE =
            "this key has applied another command under the same request id, and that stays applied;"
                    + " if this is a repetition, send exactly the first attempt's bytes. A new id would apply it a second time";
    /** A group below format 3 must answer as release 0.8 does. */
    private static final String REUSED_ID_OF_FORMAT_2 =
            "this key has applied another command under the same request id; give each command its own id";

    private static final String AFTER_REJECTION = "rejected: ";

    private Envelope() {}

    public static byte[] user(byte[] key, byte[] payload) {
        return ByteBuffer.allocate(3 + key.length + payload.length)
                .put((byte) Opcode.USER.code())
                .put((byte) key.length)
                .put(key)
                .put((byte) 0)
                .put(payload)
                .array();
    }

    /** @param requestId empty for none */
    public static byte[] extended(byte[] key, int version, byte[] requestId, int retentionSeconds, byte[] payload) {
        int idBytes = requestId.length == 0 ? 0 : requestId.length + Integer.BYTES;
        ByteBuffer out = ByteBuffer.allocate(4 + key.length + Integer.BYTES + idBytes + payload.length)
                .put((byte) Opcode.EXTENDED.code())
                .put((byte) key.length)
                .put(key)
                .put((byte) 0)
                .putInt(version)
                .put((byte) requestId.length);
        if (idBytes > 0) {
            out.put(requestId).putInt(retentionSeconds);
        }
        return out.put(payload).array();
    }

    /** Sets the repair count in the result of {@link #user} or {@link #extended}. */
    public static void setRepairs(byte[] user, int repairs) {
        user[2 + Byte.toUnsignedInt(user[1])] = (byte) repairs;
    }

    /** Returns a copy of a query from {@link #user} that waits, where the original gets {@link #notYet}. */
    public static byte[] waiting(byte[] user) {
        byte[] copy = user.clone();
        setRepairs(copy, MAY_WAIT);
        return copy;
    }

    public static boolean mayWait(Header query) {
        return query.repairs() == MAY_WAIT;
    }

    /** What follows {@link Opcode#USER} or {@link Opcode#EXTENDED}, up to the payload. */
    @SuppressWarnings("ArrayRecordComponent") // instances are never compared
    public record Header(
            byte[] key, byte repairs, boolean isExtended, int version, byte[] requestId, int retentionSeconds) {}

    public static Header readHeader(Opcode opcode, Wire.Reader in) {
        byte[] key = in.bytes(in.unsignedByte());
        Wire.require(key.length > 0, "its routing key is empty");
        byte repairs = (byte) in.unsignedByte();
        if (opcode == Opcode.USER) {
            return new Header(key, repairs, false, 0, NO_ID, 0);
        }
        int version = in.integer(0, Integer.MAX_VALUE);
        byte[] id = in.bytes(in.unsignedByte());
        return new Header(key, repairs, true, version, id, id.length == 0 ? 0 : in.integer(1, MAX_RETENTION_SECONDS));
    }

    /** Names the key of a request, for its own caller. */
    public static String describeKey(byte[] request, long hash) {
        Wire.Reader in = new Wire.Reader(request);
        Opcode opcode = Opcode.of(in.unsignedByte());
        return opcode == Opcode.USER || opcode == Opcode.EXTENDED || opcode == Opcode.KEY
                ? "key " + RowKeys.describe(in.key())
                : "the range from the hash " + hash;
    }

    public static byte @Nullable [] answer(byte @Nullable [] data) {
        return data == null ? null : marked(DATA, data);
    }

    /** The group does not serve the key, or cannot do the step. Nothing has changed. */
    public static byte[] refusal() {
        return new byte[] {REFUSED};
    }

    /** The query would have to wait. Its router thus learns that a late answer is no outage, and asks again. */
    public static byte[] notYet() {
        return marked(NOT_YET, "the query has no answer yet; upgrade the client to let it wait".getBytes(UTF_8));
    }

    public static boolean isNotYet(byte @Nullable [] answer) {
        return answer != null && answer.length > 0 && answer[0] == NOT_YET;
    }

    public static byte[] error(String message) {
        return marked(ERROR, message.getBytes(UTF_8));
    }

    /** The command needs a version or a feature that the group has not enabled. */
    public static byte[] unsupported(String message) {
        return marked(UNSUPPORTED, message.getBytes(UTF_8));
    }

    /** The key has applied other bytes under this request id. */
    public static byte[] reusedId(boolean format3) {
        return format3 ? marked(REUSED_ID, REUSED_ID_MESSAGE.getBytes(UTF_8)) : error(REUSED_ID_OF_FORMAT_2);
    }

    /** As {@link #reusedId}, if the first call has got this {@link #rejection}. */
    public static byte[] reusedIdOfRejection(byte[] rejection) {
        return marked(
                REUSED_ID, (AFTER_REJECTION + rejectionOf(reasonOf(rejection)).code()).getBytes(UTF_8));
    }

    /** The application has rejected the call. The text is the code, and then any other message after a colon. */
    public static byte[] rejection(FlotillaException.Rejected rejection) {
        String message = Failures.shorten(String.valueOf(rejection.getMessage()));
        return marked(
                REJECTED,
                (rejection.code() + (message.equals(rejection.code()) ? "" : ": " + message)).getBytes(UTF_8));
    }

    /** Reads the text of a {@link #rejection}. */
    public static FlotillaException.Rejected rejectionOf(String text) {
        Matcher parts = REJECTION.matcher(text);
        return parts.matches()
                ? new FlotillaException.Rejected(parts.group(1), parts.group(parts.group(2) == null ? 1 : 2))
                : new FlotillaException.Rejected("undeliverable", text);
    }

    /** The application has thrown an unexpected exception. */
    public static byte[] failure(String message) {
        return marked(FAILED, message.getBytes(UTF_8));
    }

    /** The start of the text of a result that is no answer. It is never empty. */
    public static String reasonOf(byte[] result) {
        return result.length < 2 ? "unknown" : Failures.shorten(new String(result, 1, result.length - 1, UTF_8));
    }

    /** Whether this is an answer or a rejection, so that the call must not run again. */
    public static boolean isFinal(byte @Nullable [] result) {
        return result == null || (result.length > 0 && (result[0] == DATA || result[0] == REJECTED));
    }

    /** Whether this is the result of {@link #answer}. */
    public static boolean isAnswer(byte @Nullable [] answer) {
        return answer == null || (answer.length > 0 && answer[0] == DATA);
    }

    public static boolean isRefusal(byte @Nullable [] answer) {
        return answer != null && answer.length == 1 && answer[0] == REFUSED;
    }

    /** Returns the data of an answer that is no refusal, and throws for an error. */
    public static byte @Nullable [] open(byte @Nullable [] answer) {
        if (answer == null) {
            return null;
        }
        byte[] rest = Arrays.copyOfRange(answer, Math.min(1, answer.length), answer.length);
        if (!isAnswer(answer)) {
            String message = new String(rest, UTF_8);
            int mark = answer.length == 0 ? ERROR : answer[0];
            if (mark == REUSED_ID && message.startsWith(AFTER_REJECTION)) {
                String code = message.substring(AFTER_REJECTION.length());
                throw new FlotillaException.RequestIdReused(
                        "this key has rejected another command under the same request id, with the code " + code
                                + ", so neither has changed anything; use a new id for a new attempt",
                        code);
            } else if (mark == REUSED_ID || message.equals(REUSED_ID_OF_FORMAT_2)) {
                throw new FlotillaException.RequestIdReused(REUSED_ID_MESSAGE);
            }
            throw switch (mark) {
                case UNSUPPORTED -> new FlotillaException.Unsupported(message);
                case REJECTED -> rejectionOf(message);
                case FAILED -> new FlotillaException.CallFailed(message);
                default -> new FlotillaException.InvalidRequest(message);
            };
        }
        return rest;
    }

    /** How often a group was repaired or restored before this term. */
    public static int repairsOf(long term) {
        return new LeaderInfo(0, 0, "", term).repairCount();
    }

    private static byte[] marked(byte mark, byte[] data) {
        return ByteBuffer.allocate(1 + data.length).put(mark).put(data).array();
    }
}
