package io.flotilla.fleet.requests;

import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.api.FuzzedDataProvider;
import com.code_intelligence.jazzer.junit.FuzzTest;
import io.flotilla.FlotillaException;
import io.flotilla.ProblemKind;
import io.flotilla.fleet.Fleet;
import io.flotilla.statemachine.StateMachineKind;
import java.util.List;
import org.junit.jupiter.api.Tag;

/** Any request to a built-in service is answered or refused, and the host keeps serving its group. */
@Tag("long")
class HostCallFuzzTest {
    private static final List<String> SERVICES = List.of(
            "log.follow",
            "log.end",
            "groups.history",
            "groups.bootstrap",
            "check.expect",
            "check.collect",
            "check.verdict",
            "member.inactive",
            "member.deleted",
            "member.states",
            "member.silent",
            "member.awaited",
            "member.recorded",
            "registry.create",
            "registry.existing",
            "placement.report",
            "placement.sizes",
            "placement.deleted",
            "placement.absent");
    private static final int MAX_CALLS = 8;
    private static final int MAX_BYTES = 128;

    @FuzzTest
    void calls(FuzzedDataProvider data) {
        Fleet fleet = new Fleet(StateMachineKind.IN_MEMORY, (host, config) -> config.placement(true)).create(1, 1);
        for (int i = 0; i == 0 || (i < MAX_CALLS && data.remainingBytes() > 0); i++) {
            byte[] request = data.consumeBytes(data.consumeInt(0, MAX_BYTES));
            SERVICES.stream()
                    .map(service -> fleet.host(2)
                            .calls()
                            .call("h1", "flotilla." + service, request, Fleet.SHORT)
                            .handle((answer, failure) -> failure == null || failure instanceof FlotillaException))
                    .toList()
                    .forEach(typed -> assertThat(fleet.await(typed)).isTrue());
        }
        assertThat(fleet.write(2).index()).isPositive();
        assertThat(fleet.host(1).health().problemsOf(ProblemKind.THREAD_DIED)).isEmpty();
        assertThat(fleet.host(1).health().problemsOf(ProblemKind.HOST_FAILED)).isEmpty();
    }
}
