package io.flotilla.host.replicas;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Every decision of {@link StartRule}. Refusals are written without their prefix. */
class StartRuleTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # origin   | registry | none, replica, tombstone, earlier tombstone, destroyed
            RESTART    | any      | UNKNOWN START REMOVED REMOVED DESTROYED
            JOIN       | any      | AWAIT_INVITATION START AWAIT_INVITATION AWAIT_INVITATION DESTROYED
            BOOTSTRAP  | false    | START START REMOVED REMOVED DESTROYED
            BOOTSTRAP  | true     | UNREGISTERED START UNREGISTERED UNREGISTERED DESTROYED
            IMPORT     | false    | START EXISTING REMOVED REMOVED DESTROYED
            IMPORT     | true     | UNREGISTERED EXISTING UNREGISTERED UNREGISTERED DESTROYED
            ASSIGNED   | any      | START EXISTING REMOVED REMOVED DESTROYED
            INVITATION | any      | START EXISTING REMOVED START DESTROYED
            RESTORE    | any      | START EXISTING REMOVED START DESTROYED
            """)
    void decidesFromOriginRegistryAndRecords(StartRule.Origin origin, String registry, String expected) {
        for (boolean enabled : registry.equals("any") ? List.of(false, true) : List.of(Boolean.valueOf(registry))) {
            assertThat(Stream.of(StartRule.Records.values())
                            .map(records -> StartRule.decide(origin, records, enabled)
                                    .name()
                                    .replace("REFUSE_", ""))
                            .collect(Collectors.joining(" ")))
                    .isEqualTo(expected);
        }
    }
}
