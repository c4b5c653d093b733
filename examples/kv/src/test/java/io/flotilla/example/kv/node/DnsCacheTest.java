package io.flotilla.example.kv.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

class DnsCacheTest {
    private static final String TTL = "networkaddress.cache.ttl";
    private static final String NEGATIVE_TTL = "networkaddress.cache.negative.ttl";

    @Test
    void defaultDnsTtlsAreShortened() {
        assertThat(DnsCache.settings(Map.of(NEGATIVE_TTL, "10")::get, name -> null))
                .isEqualTo(Map.of(TTL, "1", NEGATIVE_TTL, "1"));
    }

    @Test
    void theSettingsOfAnOperatorAreKept() {
        assertThat(DnsCache.settings(Map.of(TTL, "60", NEGATIVE_TTL, "0")::get, name -> null))
                .isEmpty();
        assertThat(DnsCache.settings(
                        Map.of(NEGATIVE_TTL, "10")::get,
                        Map.of("sun.net.inetaddr.ttl", "60", "sun.net.inetaddr.negative.ttl", "5")::get))
                .isEqualTo(Map.of(NEGATIVE_TTL, "5"));
    }
}
