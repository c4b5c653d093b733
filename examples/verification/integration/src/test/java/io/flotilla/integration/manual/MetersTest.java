package io.flotilla.integration.manual;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.rocksdb.RocksDbMetric;
import io.flotilla.rocksdb.RocksDbStores;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The manual's code for Micrometer. */
class MetersTest {
    @Test
    void everyMetricBecomesAMeter(@TempDir Path directory) {
        MeterRegistry registry = new SimpleMeterRegistry();
        try (var stores = new RocksDbStores(directory, 8 << 20)) {
            Tags tags = Tags.of("host.id", "a");
            for (RocksDbMetric metric : RocksDbMetric.values()) {
                if (metric.isCounter()) {
                    registry.more().counter(metric.meterName(), tags, stores, s -> s.metric(metric));
                } else {
                    registry.gauge(metric.meterName(), tags, stores, s -> s.metric(metric));
                }
            }

            assertThat(registry.getMeters()).hasSameSizeAs(RocksDbMetric.values());
            assertThat(registry.get("flotilla.rocksdb.cache.hits")
                            .functionCounter()
                            .count())
                    .isZero();
            assertThat(registry.get("flotilla.rocksdb.disk.bytes").gauge().value())
                    .isZero();
        }
    }
}
