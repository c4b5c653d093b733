package io.flotilla.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.ClientAccess;
import io.flotilla.ClusterId;
import io.flotilla.FlotillaException;
import io.flotilla.internal.ClusterGuard;
import io.flotilla.placement.Placement;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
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
        "a, true, bare, false, false, a,",
        "a1c, true, bare, false, false, a1c, run it as a ClusterServer",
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
        ServerSettings settings = ServerSettings.builder(root)
                .id("own")
                .listenAddress("127.0.0.1:7001")
                .build();
        ServerRecord record = ServerRecord.of(settings, ServerRecord.Origin.NEW, null);
        ClusterId before = id(own);
        ServerIdentity identity =
                new ServerIdentity(settings, (before == null ? record : record.withCluster(before)).write(settings));

        String answer = identity.admit(
                new ClusterGuard.Peer("peer", id(peer), peerGroups, known, !peer.equals("bare"), false, false),
                ownGroups);

        assertThat(Objects.requireNonNullElse(answer, "accepted"))
                .contains(Objects.requireNonNullElse(refusal, "accepted"));
        assertThat(identity.isStranger("peer")).isEqualTo(answer != null && !answer.contains("before the recovery"));
        assertThat(identity.refusals()).isEqualTo(Stream.ofNullable(answer).toList());
        assertThat(Objects.requireNonNull(ServerRecord.read(settings)).clusterId())
                .isEqualTo(id(after))
                .isEqualTo(identity.id());
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "server own has data from before the recovery to cluster a2c; stop it | true | true",
                "server own has data from before the recovery to cluster a2c; stop it | false | false",
                "server peer has data from before the recovery to cluster a2c; stop it | true | false",
                "server own has data from before the recovery to cluster a1d; stop it | true | false",
                "server own has data from before the recovery to cluster b2c; stop it | true | false",
                "server own has data from before the recovery to cluster 12; stop it | true | false"
            })
    void refusalRevealsOnlyALaterGenerationOfTheOwnCluster(
            String text, boolean ownGroups, boolean stops, @TempDir Path root) {
        ServerIdentity identity = identityIn(root, "a1c");

        identity.onRefused(
                "peer",
                Pattern.compile("[ab][12][cd]").matcher(text).replaceAll(found -> String.valueOf(id(found.group()))),
                ownGroups);

        assertThat(identity.failure() != null).isEqualTo(stops);
        assertThat(identity.mayStart(Placement.METADATA_GROUP, 1)).isEqualTo(!stops);
    }

    @Test
    void laterGenerationIsStoredAndPassedOnToTheFormerMajority(@TempDir Path root) {
        ServerIdentity identity = identityIn(root, "a");
        identity.admit(new ClusterGuard.Peer("peer", id("a2c"), true, true, true, false, false), true);
        identity.admit(new ClusterGuard.Peer("peer", id("a1c"), true, true, true, false, false), true);

        ServerSettings settings = ServerSettings.builder(root)
                .id("own")
                .listenAddress("127.0.0.1:7001")
                .build();
        ServerIdentity restarted = new ServerIdentity(settings, Objects.requireNonNull(ServerRecord.read(settings)));

        assertThat(restarted.id()).isEqualTo(id("a"));
        assertThat(restarted.failure())
                .contains("server own has data from before the recovery to cluster " + id("a2c"));
        assertThat(restarted.admit(new ClusterGuard.Peer("peer", id("a"), true, true, true, false, false), true))
                .startsWith("server peer has data from before the recovery to cluster " + id("a2c") + ";")
                .endsWith("passed on by a server that has met that cluster");
    }

    @Test
    void generationOfACopyIsRefusedAlsoWhenAPeerPassesItOn(@TempDir Path root) {
        ServerIdentity identity = identityIn(root, "a");
        String outdated = "server own has data from before the recovery to cluster " + id("a1c") + ";";

        assertThat(identity.admit(new ClusterGuard.Peer("b", id("a1c"), true, true, true, true, false), true))
                .contains("a copy");
        assertThat(identity.admit(new ClusterGuard.Peer("c", id("a1c"), true, true, true, false, false), true))
                .contains("a copy");
        assertThat(identity.isStranger("b")).isFalse();
        identity.onRefused(
                "d", outdated + " stop it. This refusal is passed on by a server that has met that cluster", true);
        assertThat(identity.failure()).isNull();

        identity.onRefused("b", outdated + " stop it", true);
        assertThat(identity.failure())
                .as("after that generation has answered at a peer's own address")
                .isNotNull();
    }

    @Test
    void peerThatSeemedToRunTwiceStopsTheServerOnceItsOldConnectionHasEnded(@TempDir Path root) {
        ServerIdentity identity = identityIn(root, "a");

        identity.admit(new ClusterGuard.Peer("b", id("a1c"), true, true, true, false, true), true);
        assertThat(identity.failure()).isNull();

        identity.admit(new ClusterGuard.Peer("b", id("a1c"), true, true, true, false, false), true);
        assertThat(identity.failure()).isNotNull();
    }

    @Test
    void serverStopsServingEvenIfItCannotStoreTheLaterGeneration(@TempDir Path root) throws IOException {
        ServerIdentity identity = identityIn(root, "a");
        Path obstacle = Files.createDirectory(root.resolve(ServerRecord.NAME + ServerRecord.TEMPORARY));

        identity.admit(new ClusterGuard.Peer("peer", id("a1c"), true, true, true, false, false), true);

        assertThat(identity.failure()).isNotNull();
        assertThat(identity.record().laterCluster()).isNull();
        Files.delete(obstacle);
        identity.storeLaterCluster();
        assertThat(identity.record().laterCluster()).isEqualTo(String.valueOf(id("a1c")));
    }

    private static ServerIdentity identityIn(Path root, String cluster) {
        ServerSettings settings = ServerSettings.builder(root)
                .id("own")
                .listenAddress("127.0.0.1:7001")
                .build();
        ServerRecord record = ServerRecord.of(settings, ServerRecord.Origin.NEW, null);
        return new ServerIdentity(
                settings,
                record.withCluster(Objects.requireNonNull(id(cluster))).write(settings));
    }

    private static @Nullable ClusterId id(String text) {
        String base = text.substring(0, 1).repeat(16);
        return text.matches("-|bare")
                ? null
                : ClusterId.parse(
                        text.length() == 1
                                ? base
                                : base + "-" + text.charAt(1) + "-"
                                        + text.substring(2).repeat(16));
    }

    @Test
    void serverThatNamesNoAddressAndNoClientRefusesEveryPeerAndClient(@TempDir Path root) {
        ServerSettings settings = ServerSettings.builder(root).build();
        ServerIdentity identity =
                new ServerIdentity(settings, ServerRecord.of(settings, ServerRecord.Origin.NEW, null));
        var connect = new ClientAccess.Request(
                "ops", ClientAccess.Operation.CONNECT, ClientAccess.Role.READER, 0, "", ByteBuffer.allocate(0));

        assertThat(identity.admit(new ClusterGuard.Peer("other", null, false, false, false, false, false), true))
                .contains("accepts no peers");
        assertThatThrownBy(() -> settings.access().check(connect))
                .isInstanceOf(FlotillaException.PermissionDenied.class)
                .hasMessageContaining("clients.admins = ops");
        ServerSettings.builder(root)
                .roles(ClientAccess.admins("ops"))
                .build()
                .access()
                .check(connect);
        ServerSettings.builder(root)
                .listenAddress("127.0.0.1:7001")
                .build()
                .access()
                .check(connect);
    }
}
