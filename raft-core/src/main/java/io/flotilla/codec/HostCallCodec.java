package io.flotilla.codec;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.flotilla.spi.BadFrameException;
import java.util.Objects;

/** Encodes a {@link HostRequest.CallHost}: u8 length of the service's name, the name, and the request to the end. */
public final class HostCallCodec {
    private HostCallCodec() {}

    static int length(HostRequest.CallHost call) {
        return Byte.BYTES + call.service().length() + call.request().length;
    }

    static void append(FrameBuffer frame, HostRequest.CallHost call) {
        byte[] name = call.service().getBytes(US_ASCII);
        frame.appendByte(name.length);
        frame.append(name, 0, name.length);
        frame.append(call.request(), 0, call.request().length);
    }

    static HostRequest.CallHost decode(long requestId, int timeoutMs, PayloadReader body) throws BadFrameException {
        int nameLength = body.readByte();
        if (nameLength < 1 || nameLength > Byte.MAX_VALUE) {
            throw new BadFrameException("the name of a service cannot have " + nameLength + " bytes");
        }
        String service = new String(body.readBytes(nameLength), US_ASCII);
        return new HostRequest.CallHost(requestId, timeoutMs, service, body.readBytes(body.remaining()));
    }

    public static HostResponse.ProposeOk encodeResult(long requestId, byte[] result) {
        return new HostResponse.ProposeOk(requestId, 0, 0, 0, result);
    }

    public static byte[] decodeResult(HostResponse.ProposeOk response) {
        return Objects.requireNonNullElse(response.data(), new byte[0]);
    }
}
