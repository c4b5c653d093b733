package io.flotilla.engine.identity;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.codec.HostMessage.PeerFeatures;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FeatureReportsTest {
    @ParameterizedTest
    @CsvSource({"7, 4, 1", "7, 5, 1", "7, 6, 2", "8, 6, 1"})
    void onlyLaterOpeningOfTheSameStoreReplacesFeatures(long store, long opening, long expected) {
        FeatureReports reports = new FeatureReports();
        reports.onReport(new PeerFeatures("c", 7, 5, 1));
        reports.onReport(new PeerFeatures("c", store, opening, 2));
        assertThat(reports.featuresOf("c")).isEqualTo(expected);
    }

    @Test
    void secondWriteOfAHostWaitsUntilTheFirstIsDurable() {
        FeatureReports reports = new FeatureReports();
        assertThat(reports.onReport(new PeerFeatures("c", 7, 5, 1))).isNotNull();
        assertThat(reports.onReport(new PeerFeatures("c", 7, 6, 2))).isNull();
        assertThat(reports.onSaved("c")).isNotNull();
        assertThat(reports.onSaved("c")).isNull();
    }
}
