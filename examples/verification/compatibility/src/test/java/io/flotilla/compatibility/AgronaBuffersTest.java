package io.flotilla.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.buffer.ByteView;
import io.flotilla.example.infrastructure.ChildJvm;
import java.io.StringWriter;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The buffer of a command or a frame answers as Agrona's own buffers do, and works together with them. They need their
 * flag, so the comparison has its own JVM.
 */
@Tag("slow")
class AgronaBuffersTest {
    private static final int BYTES = 24;
    private static final byte[] ALPHABET = {0, 0, 0, 0, 2, '-', '0', '1', '7', '9', '9', 'x', (byte) 0xC3, (byte) 0xA9};

    @Test
    void viewAnswersAsAgronasBuffer() throws Exception {
        ChildJvm jvm = ChildJvm.of(AgronaBuffersTest.class, "--add-opens=java.base/jdk.internal.misc=ALL-UNNAMED");
        Process child = jvm.builder().redirectErrorStream(true).start();
        String output = new String(child.getInputStream().readAllBytes(), UTF_8);

        assertThat(child.waitFor()).as(output).isZero();
    }

    public static void main(String[] arguments) throws IllegalAccessException {
        List<Method> reads = Arrays.stream(DirectBuffer.class.getMethods())
                .filter(method -> method.getName().matches("get.*|parse.*|checkLimit|boundsCheck"))
                .sorted(Comparator.comparing(Method::toString))
                .toList();
        assertThat(reads).hasSizeGreaterThan(30);
        Random random = new Random(1);
        for (int round = 0; round < 1000; round++) {
            ByteBuffer memory = round % 2 == 0 ? ByteBuffer.allocate(BYTES) : ByteBuffer.allocateDirect(BYTES);
            while (memory.hasRemaining()) {
                memory.put(ALPHABET[random.nextInt(ALPHABET.length)]);
            }
            ByteView view = new ByteView(new ByteView(memory.limit(2)), 3, BYTES - 5);
            UnsafeBuffer theirs = new UnsafeBuffer(memory, 3, BYTES - 5);
            for (Method read : reads) {
                long seed = random.nextLong();
                assertThat(call(read, view, seed))
                        .as("round %d: %s", round, read)
                        .isEqualTo(call(read, theirs, seed));
            }
            assertThat(new UnsafeBuffer(view)).isEqualTo(theirs);
            ByteView copy = new ByteView(ByteBuffer.allocateDirect(view.capacity()));
            copy.putBytes(0, theirs, 0, theirs.capacity());
            assertThat(copy).isEqualTo(view).hasSameHashCodeAs(view);
            copy.putByte(random.nextInt(copy.capacity()), (byte) random.nextInt());
            assertThat(Integer.signum(copy.compareTo(theirs))).isEqualTo(-Integer.signum(theirs.compareTo(copy)));
        }
    }

    /** The result and what the call has written to its arguments, or only that it has failed. */
    private static List<Object> call(Method read, DirectBuffer buffer, long seed) throws IllegalAccessException {
        Random random = new Random(seed);
        byte[] bytes = new byte[BYTES / 2];
        ByteBuffer target = ByteBuffer.wrap(bytes).position(1);
        StringWriter text = new StringWriter();
        List<Object> arguments = new ArrayList<>();
        for (Class<?> type : read.getParameterTypes()) {
            if (type == int.class) {
                // Not negative, because Agrona refuses only some of those.
                arguments.add(random.nextInt(random.nextBoolean() ? 4 : BYTES));
            } else if (type == ByteOrder.class) {
                arguments.add(random.nextBoolean() ? ByteOrder.BIG_ENDIAN : ByteOrder.LITTLE_ENDIAN);
            } else if (type == MutableDirectBuffer.class) {
                arguments.add(new UnsafeBuffer(bytes));
            } else {
                arguments.add(type == byte[].class ? bytes : type == ByteBuffer.class ? target : text);
            }
        }
        try {
            Object result = read.invoke(buffer, arguments.toArray());
            return Arrays.asList(result, Arrays.toString(bytes), target.position(), text.toString());
        } catch (InvocationTargetException e) {
            return List.of("failed");
        }
    }
}
