package io.flotilla.host;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.codec.Handshake;
import io.flotilla.config.EngineConfig;
import io.flotilla.sim.Stage;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Host h4 changes its release, and h1 learns of it from h2 and h3. */
class PeerFeaturesTest {
    private final Stage stage = new Stage(4, 3, EngineConfig.DEFAULT);

    @ParameterizedTest
    @CsvSource({"false, true", "true, false", "true, true", "false, false"})
    void staleReportIsIgnoredAfterARestart(boolean olderAtFirst, boolean olderAtLast) {
        runH4With("h1", olderAtFirst);
        runH4With("h2", !olderAtLast);
        runH4With("h3", olderAtLast);
        runTogether("h1", "h3");
        assertThat(restartedH1KnowsH4AsOlder()).isEqualTo(olderAtLast);
        runTogether("h1", "h2");
        assertThat(restartedH1KnowsH4AsOlder()).isEqualTo(olderAtLast);
    }

    @Test
    void handshakeReplacesAStoredReport() {
        runH4With("h2", true);
        runTogether("h1", "h2");
        assertThat(restartedH1KnowsH4AsOlder()).isTrue();
        runH4With("h1", false);
        assertThat(restartedH1KnowsH4AsOlder()).isFalse();
    }

    private void runH4With(String peer, boolean older) {
        stage.setOlderLiveness("h4", older);
        runTogether("h4", peer);
    }

    private void runTogether(String one, String other) {
        List.of(one, other).forEach(stage::start);
        stage.runFor(3_000);
        List.of(one, other).forEach(stage::crash);
    }

    private boolean restartedH1KnowsH4AsOlder() {
        boolean older = stage.start("h1").calls().lacksFeature("h4", Handshake.SUBSCRIPTIONS);
        stage.crash("h1");
        return older;
    }
}
