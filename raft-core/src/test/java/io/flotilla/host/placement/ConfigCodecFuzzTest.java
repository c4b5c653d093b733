package io.flotilla.host.placement;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import io.flotilla.FlotillaException;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.testkit.AllocationMeter;
import io.flotilla.testkit.Damage;
import java.util.Map;
import org.junit.jupiter.api.Tag;

/** Any bytes give a configuration that survives encoding, or a typed error. */
@Tag("long")
class ConfigCodecFuzzTest {
    private static final byte[] VALID =
            ConfigCodec.encode(PlacementConfig.of(1, 4, 1, Map.of("h1", new PlacementConfig.Host("h1:1", "a", false))));

    @FuzzTest
    void stored(byte[] mask) throws Exception {
        byte[] bytes = Damage.apply(VALID, mask);
        AllocationMeter.bounded(bytes.length, 1024, () -> {
            PlacementConfig config;
            try {
                config = requireNonNull(ConfigCodec.decode(bytes));
            } catch (FlotillaException.InvalidRequest e) {
                assertThat(bytes).isNotEqualTo(VALID);
                return;
            }
            assertThat(ConfigCodec.decode(ConfigCodec.encode(config))).isEqualTo(config);
        });
    }
}
