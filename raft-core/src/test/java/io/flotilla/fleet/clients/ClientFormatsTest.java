package io.flotilla.fleet.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.LogEntry;
import io.flotilla.LogPosition;
import io.flotilla.codec.ClientProtocol;
import io.flotilla.codec.HandshakeRefusal;
import io.flotilla.codec.HostRequest;
import io.flotilla.codec.HostResponse;
import io.flotilla.codec.LogFetch;
import io.flotilla.spi.HandshakeRefusedException.Reason;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;

/** Pins the bytes of the calls that every client makes. */
class ClientFormatsTest {
    private static final HexFormat HEX = HexFormat.of();
    private static final String GROUP_1 = "0000000000000001";

    private final Service service = new Service();
    private final RawClient raw = new RawClient(service);

    @Test
    void handshakeHasTheClientLane() {
        assertThat(HEX.formatHex(ClientProtocol.handshake("d", "c", 0, null)).substring(24))
                .isEqualTo("02000300" + "02000000" + "00001000" + "00".repeat(24) + "010064" + "010063" + "010063");
    }

    @Test
    void clusterHasTimeoutWindowAndServers() {
        assertThat(call("cluster", "")).matches("000000003b9aca00" + "0000000.{9}" + "(02683(.)04683\\23a31){5}");
    }

    @Test
    void leaderHasHostAndAddress() {
        assertThat(call("leader", GROUP_1)).isEqualTo("026831" + "0468313a31");
    }

    @Test
    void endIsAPosition() {
        long next = service.fleet.host(1).info(1).lastIndex() + 1;
        long uid = service.fleet.host(1).groups().uid(1);

        assertThat(call("end", GROUP_1))
                .isEqualTo("01" + HEX.toHexDigits(next) + HEX.toHexDigits(uid) + "00".repeat(8));
    }

    @Test
    void clientBeforeRelease013IsRefusedWithTheRemedy() {
        assertThat(RawClient.refusalOfLevels(service, 1, 1))
                .returns(Reason.VERSION, HandshakeRefusal::reason)
                .extracting(HandshakeRefusal::text)
                .asString()
                .endsWith("the client needs 1..1; upgrade the client or the tool to release 0.13 or later");
    }

    @Test
    void clientOfALaterReleaseMustWaitForTheServers() {
        assertThat(RawClient.refusalOfLevels(service, 4, 5).text()).endsWith("upgrade the servers first");
    }

    @Test
    void followReturnsTheCommands() {
        long index = service.fleet.write(1).index();
        LogFetch fetch = new LogFetch(1, LogPosition.ofIndex(index), 500, 1);

        LogFetch.Batch batch = fetch.decodeBatch(HEX.parseHex(call("follow", HEX.formatHex(fetch.encode()))));

        assertThat(batch.commands()).extracting(LogEntry::index).containsExactly(index);
    }

    @Test
    void errorsOfClientsHaveTheirOwnCodes() {
        service.startLastHost();
        raw.send(new HostRequest.CallHost(1, 5_000, "flotilla.client.leader", HEX.parseHex("0000000000000009")));
        service.fleet.until(() -> !raw.responses.isEmpty());
        assertThat(((HostResponse.Failed) raw.responses.get(0)).code()).isEqualTo(16);
    }

    private String call(String name, String request) {
        raw.send(new HostRequest.CallHost(1, 1_000, "flotilla.client." + name, HEX.parseHex(request)));
        service.fleet.until(() -> !raw.responses.isEmpty());
        return HEX.formatHex(((HostResponse.ProposeOk) raw.responses.remove(0)).data());
    }
}
