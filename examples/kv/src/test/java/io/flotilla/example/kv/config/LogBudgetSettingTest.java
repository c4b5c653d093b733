package io.flotilla.example.kv.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.example.kv.node.HostWiring;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogBudgetSettingTest {
    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit before each test
    Path directory;

    @Test
    void budgetIsRecordedAndReachesTheEngine() throws Exception {
        NodeRecord.write(read("5000000000"), null);
        KvConfig restarted = KvConfigReader.read(List.of("--data.dir=" + directory));

        assertThat(HostWiring.host(restarted).engine().logBudgetBytes()).isEqualTo(5_000_000_000L);
    }

    @Test
    void invalidBudgetIsRefusedWithItsRange() {
        for (String budget : List.of("1GB", "-1", "9".repeat(19))) {
            assertThatThrownBy(() -> read(budget))
                    .isInstanceOf(KvConfigException.class)
                    .hasMessageContainingAll("log.budget.bytes", budget, "within 0..");
        }
    }

    private KvConfig read(String budget) throws KvConfigException {
        return KvConfigReader.read(List.of(
                "--host.id=n1",
                "--members=n1=127.0.0.1:7001",
                "--data.dir=" + directory,
                "--log.budget.bytes=" + budget));
    }
}
