package io.flotilla.example.ondisk;

import java.util.Arrays;
import org.apache.thrift.TBase;
import org.apache.thrift.TConfiguration;
import org.apache.thrift.TException;
import org.apache.thrift.protocol.TBinaryProtocol;
import org.apache.thrift.transport.TMemoryBuffer;
import org.apache.thrift.transport.TMemoryInputTransport;

/** Thrift structs as bytes, in the binary protocol. */
public final class ThriftBytes {
    private static final int MAX_BYTES = 1 << 20;
    private static final int MAX_DEPTH = 16;
    private static final int USUAL_BYTES = 256;
    private static final TConfiguration LIMITS = new TConfiguration(MAX_BYTES, MAX_BYTES, MAX_DEPTH);

    private ThriftBytes() {}

    public static byte[] encode(TBase<?, ?> struct) {
        try {
            TMemoryBuffer buffer = new TMemoryBuffer(USUAL_BYTES);
            struct.write(new TBinaryProtocol(buffer));
            return Arrays.copyOf(buffer.getArray(), buffer.length());
        } catch (TException e) {
            throw new IllegalArgumentException("cannot serialize to Thrift: " + e.getMessage(), e);
        }
    }

    /**
     * Decodes all of {@code bytes} into an empty struct, and returns it.
     *
     * @throws IllegalArgumentException if the bytes are malformed
     */
    public static <T extends TBase<?, ?>> T decode(byte[] bytes, T into) {
        try {
            TMemoryInputTransport input = new TMemoryInputTransport(LIMITS, bytes);
            into.read(new TBinaryProtocol(input));
            if (input.getBytesRemainingInBuffer() > 0) {
                throw new TException(input.getBytesRemainingInBuffer() + " trailing bytes");
            }
            return into;
        } catch (TException | RuntimeException e) {
            throw new IllegalArgumentException(
                    bytes.length + " bytes are not a valid Thrift "
                            + into.getClass().getSimpleName() + ": " + e.getMessage(),
                    e);
        }
    }
}
