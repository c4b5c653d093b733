package io.flotilla.example.kv.api;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RequestLimitsTest {
    @Test
    void longestTtlCanBeGivenInMilliseconds() {
        assertThat(RequestLimits.parseTtl("31536000000ms")).isEqualTo(RequestLimits.parseTtl("365d"));
    }
}
