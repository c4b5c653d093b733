package io.flotilla.engine.identity;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** A store counts when its pin is on disk, and only the incarnation of it that was met. */
class PeerIncarnationsTest {
    private final PeerIncarnations pins = new PeerIncarnations("h1", 7, 0);

    @Test
    void pinCountsOnlyOnceDurable() {
        assertThat(pins.beginPin("h2", 5)).isTrue();
        assertThat(pins.beginPin("h2", 6)).as("one pin for a host").isFalse();
        assertThat(pins.pinnedOrPendingStore("h2")).isEqualTo(5);
        assertThat(pins.isPinned("h2")).isFalse();
        assertThat(pins.durablePin("h2")).isNull();
        pins.onPinDurable("h2", 5);
        assertThat(pins.isPinned("h2")).isTrue();
        assertThat(pins.beginPin("h2", 6)).isFalse();
        assertThat(pins.pinnedOrPendingStore("h2")).isEqualTo(5);
    }

    @Test
    void peerIsPendingUntilItHasPersistedOurCurrentIncarnation() {
        assertThat(pins.beginPinnedBy("h2", 6))
                .as("another incarnation of ours")
                .isFalse();
        pins.onPinnedByDurable("h2", 6);
        assertThat(pins.hostsYetToPin(List.of("h2", "h3"))).containsExactly("h2", "h3");
        assertThat(pins.beginPinnedBy("h2", 7)).isTrue();
        assertThat(pins.hostsYetToPin(List.of("h2"))).as("not durable yet").containsExactly("h2");
        pins.onPinnedByDurable("h2", 7);
        assertThat(pins.beginPinnedBy("h2", 7)).as("no news").isFalse();
        assertThat(pins.hostsYetToPin(List.of("h2", "h3"))).containsExactly("h3");
    }
}
