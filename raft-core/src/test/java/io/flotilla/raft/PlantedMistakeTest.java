package io.flotilla.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.schedules.Schedule;
import io.flotilla.schedules.Schedules;
import java.io.IOException;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.EngineFilter;
import org.junit.platform.launcher.core.LauncherConfig;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;

/** Shows that {@link ProtocolProperties} finds bugs in the protocol, and reports them in a few readable steps. */
@Tag("long")
class PlantedMistakeTest {
    private static final int MAX_ACTIONS = 40;
    private static final String SEED_PROPERTY = "property.seed";

    private final Properties original = (Properties) System.getProperties().clone();

    @AfterEach
    void restoreProperties() {
        for (String name : List.of(SEED_PROPERTY, Schedules.SEARCH_PROPERTY, Schedules.REPLAY_PROPERTY)) {
            System.getProperties().compute(name, (key, value) -> original.get(key));
        }
    }

    @ParameterizedTest
    @EnumSource
    void propertyFindsTheMistakeAndPrintsAShortScheduleThatRepeatsIt(PlantedMistake mistake, @TempDir Path directory)
            throws IOException, ClassNotFoundException {
        // This tests the checks, so a fresh seed would only add chance. A change of the generator or the protocol can
        // spoil the stored seed. The search then takes longer, and ends at its first failure.
        System.setProperty(SEED_PROPERTY, Long.toString(mistake.seed));
        System.setProperty(Schedules.SEARCH_PROPERTY, "15000");
        try (URLClassLoader planted = mistake.plant(directory)) {
            List<String> failures = failuresOf(mistake.property, planted);

            assertThat(failures).hasSize(1);
            String report = failures.get(0);
            System.out.println(mistake + ": " + report);
            String script = report.substring(report.lastIndexOf('=') + 1);
            int actions = Schedule.parse(script).actions().size();
            assertThat(actions).isLessThanOrEqualTo(MAX_ACTIONS);
            assertThat(report.lines().filter(line -> line.matches(" *[0-9]+\\. .*")))
                    .hasSize(actions);

            System.setProperty(Schedules.REPLAY_PROPERTY, script);
            assertThat(failuresOf(mistake.property, planted)).containsExactly(report);
            assertThat(failuresOf(mistake.property, getClass().getClassLoader()))
                    .isEmpty();
        }
    }

    private static List<String> failuresOf(String property, ClassLoader loader) throws ClassNotFoundException {
        SummaryGeneratingListener listener = new SummaryGeneratingListener();
        LauncherFactory.create(LauncherConfig.DEFAULT)
                .execute(
                        LauncherDiscoveryRequestBuilder.request()
                                .selectors(DiscoverySelectors.selectMethod(
                                        loader.loadClass(ProtocolProperties.class.getName()),
                                        property,
                                        loader.loadClass(Schedule.class.getName())))
                                .filters(EngineFilter.includeEngines("jqwik"))
                                .configurationParameter("jqwik.database", "")
                                .configurationParameter("jqwik.reporting.usejunitplatform", "true")
                                .build(),
                        listener);
        assertThat(listener.getSummary().getTestsStartedCount()).isOne();
        return listener.getSummary().getFailures().stream()
                .map(failure -> String.valueOf(failure.getException().getMessage()))
                .toList();
    }
}
