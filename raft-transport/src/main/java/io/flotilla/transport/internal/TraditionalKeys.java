package io.flotilla.transport.internal;

import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Arrays;
import java.util.Base64;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Reads keys in PKCS#1 and SEC1, as cert-manager writes them. Netty would need Bouncy Castle for those. */
public final class TraditionalKeys {
    private static final Pattern BLOCK = Pattern.compile("-BEGIN (RSA|EC) PRIVATE KEY-+([A-Za-z0-9+/=\\s]++)-+END");
    private static final int INTEGER = 2;
    private static final int OCTET_STRING = 4;
    private static final int SEQUENCE = 0x30;
    private static final int LONG_FORM = 0x80;

    private TraditionalKeys() {}

    /** Returns null if the text has no such key. PKCS#8 wraps the same bytes, with the algorithm of the public key. */
    public static @Nullable PrivateKey read(String pem, PublicKey certified) throws GeneralSecurityException {
        Matcher block = BLOCK.matcher(pem);
        if (!block.find()) {
            return null;
        }
        if (!block.group(1).equals(certified.getAlgorithm())) {
            throw new GeneralSecurityException(
                    "the key is for " + block.group(1) + ", but the certificate for " + certified.getAlgorithm());
        }
        byte[] publicKey = certified.getEncoded();
        int start = 2 + (publicKey[1] < 0 ? publicKey[1] & (LONG_FORM - 1) : 0);
        // The identifier of RSA, or of a named curve, has a length of one byte.
        byte[] algorithm = Arrays.copyOfRange(publicKey, start, start + 2 + publicKey[start + 1]);
        byte[] key = der(OCTET_STRING, Base64.getMimeDecoder().decode(block.group(2)));
        return KeyFactory.getInstance(certified.getAlgorithm())
                .generatePrivate(new PKCS8EncodedKeySpec(der(SEQUENCE, der(INTEGER, new byte[1]), algorithm, key)));
    }

    private static byte[] der(int tag, byte[]... parts) {
        int length = Arrays.stream(parts).mapToInt(part -> part.length).sum();
        int lengthBytes = length < LONG_FORM ? 0 : Integer.BYTES - Integer.numberOfLeadingZeros(length) / Byte.SIZE;
        ByteBuffer out = ByteBuffer.allocate(2 + lengthBytes + length)
                .put((byte) tag)
                .put((byte) (lengthBytes == 0 ? length : LONG_FORM | lengthBytes));
        for (int i = lengthBytes - 1; i >= 0; i--) {
            out.put((byte) (length >>> (Byte.SIZE * i)));
        }
        Arrays.stream(parts).forEach(out::put);
        return out.array();
    }
}
