package io.flotilla.host.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.placement.PlacementConfig;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ConfigCodecTest {
    @Test
    void systemGroupsFollowTheBytesThatOlderReleasesRead() {
        PlacementConfig plain = PlacementConfig.ofRegistry(1, Map.of("a", new PlacementConfig.Host("", "", false)));
        PlacementConfig named = plain.withSystemGroups(List.of(9L));
        HexFormat hex = HexFormat.of();
        assertThat(hex.formatHex(ConfigCodec.encode(named)))
                .isEqualTo(hex.formatHex(ConfigCodec.encode(plain)) + "000000010000000000000009");
        assertThat(ConfigCodec.decode(ConfigCodec.encode(named))).isEqualTo(named);
    }
}
