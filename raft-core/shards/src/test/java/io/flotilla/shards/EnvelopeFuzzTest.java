package io.flotilla.shards;

import com.code_intelligence.jazzer.junit.FuzzTest;

class EnvelopeFuzzTest {
    @FuzzTest
    void anyBytes(byte[] bytes) throws Exception {
        Envelopes.check(bytes);
    }
}
