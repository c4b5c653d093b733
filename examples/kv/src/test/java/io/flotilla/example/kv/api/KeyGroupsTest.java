package io.flotilla.example.kv.api;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

class KeyGroupsTest {
    @Test
    void groupIsTheUnsignedChecksumModuloTheNumberOfGroups() {
        byte[] key = "123456789".getBytes(US_ASCII); // the check value of CRC32 (IEEE) is 0xCBF43926

        assertThat(KeyGroups.groupOf(key, 1)).isZero();
        assertThat(KeyGroups.groupOf(key, 3)).isEqualTo(0xCBF43926L % 3);
        assertThat(KeyGroups.groupOf(key, 1000)).isEqualTo(0xCBF43926L % 1000);
    }

    @Test
    void tagsFollowTheRulesOfRedisCluster() {
        Map.of("a{u}b{v}", "u", "{{u}}", "{u", "a{}{u}", "a{}{u}", "}u{", "}u{", "{u", "{u", "u}", "u}")
                .forEach((key, hashed) -> assertThat(new KeyGroups(1000, true).groupOf(key.getBytes(UTF_8)))
                        .as(key)
                        .isEqualTo(KeyGroups.groupOf(hashed.getBytes(UTF_8), 1000)));
    }
}
