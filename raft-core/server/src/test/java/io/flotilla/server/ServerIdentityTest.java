package io.flotilla.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ClusterGuard;
import io.flotilla.ClusterId;
import java.nio.file.Path;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ServerIdentityTest {
    /** An id is a letter for the base, and after a recovery a generation and a letter for the plan. */
    @ParameterizedTest
    @CsvSource({
        // own id, own groups, peer's id, peer's groups, known store, own id afterwards, refusal
        "-, false, -, true, false, -,",
        "-, false, a, true, false, a,",
        "-, true, a, true, false, -, own has data but no cluster id",
        "-, true, a, true, true, -,",
        "-, true, a1c, true, true, -, own has data but no cluster id",
        "a, true, -, false, false, a,",
        "a, true, -, true, true, a,",
        "a, true, -, true, false, a, peer has data but no cluster id",
        "a1c, true, -, true, true, a1c, peer has data but no cluster id",
        "a, false, b, false, true, a, peer belongs to cluster bbbb",
        "a, false, b1c, true, true, a, peer belongs to cluster bbbb",
        "a, false, a1c, true, true, a1c,",
        "a, true, a1c, true, true, a, own has data from before the recovery",
        "a1c, true, a, true, true, a1c, peer has data from before the recovery",
        "a1c, false, a, false, true, a1c,",
        "a, true, 0.7, false, false, a,",
        "a1c, true, 0.7, false, false, a1c, upgrade it",
        "a1c, true, -, false, false, a1c,",
        "a1c, true, a1d, true, true, a1c, different plans"
    })
    void handshake(
            String own,
            boolean ownGroups,
            String peer,
            boolean peerGroups,
            boolean known,
            String after,
            @Nullable String refusal,
            @TempDir Path root) {
        ServerSettings settings = ServerSettings.builder(root).id("own").build();
        ServerRecord record = ServerRecord.of(settings, ServerRecord.Origin.NEW, null);
        ClusterId before = id(own);
        ServerIdentity identity =
                new ServerIdentity(settings, (before == null ? record : record.withCluster(before)).write(settings));

        String answer = identity.admit(
                new ClusterGuard.Peer("peer", id(peer), peerGroups, known, !peer.equals("0.7")), ownGroups);

        assertThat(Objects.requireNonNullElse(answer, "accepted"))
                .contains(Objects.requireNonNullElse(refusal, "accepted"));
        assertThat(identity.refusals()).isEqualTo(Stream.ofNullable(answer).toList());
        assertThat(Objects.requireNonNull(ServerRecord.read(settings)).clusterId())
                .isEqualTo(id(after))
                .isEqualTo(identity.id());
    }

    private static @Nullable ClusterId id(String text) {
        String base = text.substring(0, 1).repeat(16);
        return text.matches("-|0.7")
                ? null
                : ClusterId.parse(
                        text.length() == 1
                                ? base
                                : base + "-" + text.charAt(1) + "-"
                                        + text.substring(2).repeat(16));
    }
}
