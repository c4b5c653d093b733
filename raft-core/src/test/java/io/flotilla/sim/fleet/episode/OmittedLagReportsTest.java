package io.flotilla.sim.fleet.episode;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.Routing;
import io.flotilla.buffer.ByteView;
import io.flotilla.codec.FrameCodec;
import io.flotilla.codec.FrameType;
import io.flotilla.codec.MessageDecoder;
import io.flotilla.model.internal.Message;
import io.flotilla.sim.run.FaultyTransport;
import io.flotilla.spi.BadFrameException;
import io.flotilla.spi.FrameParts;
import io.flotilla.spi.Transport;
import io.flotilla.testkit.TestFrames;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A member that applies nothing asks its leader once a second. On a congested link it omits up to seven reports. */
@Tag("slow")
class OmittedLagReportsTest {
    private static final int GROUPS = 400;
    private static final int SECONDS = 24;

    /** By group: the reports of h3 that want a reply. */
    private final Map<Long, Integer> reports = new TreeMap<>();

    @Test
    void congestedMemberOmitsReportsButNeverAllOfAGroup() {
        try (ThinLinkHosts hosts = new ThinLinkHosts(1, GROUPS, 4)) {
            hosts.stage.crash("h3");
            hosts.stage.wrapTransports(Recorder::new);
            hosts.open("h3");
            hosts.stage.runFor(6000);
            for (int group = 1; group <= GROUPS; group++) {
                var unused = hosts.host(1).transferLeadership(group, 1, ThinLinkHosts.TIMEOUT);
            }
            hosts.stage.runFor(3000);
            hosts.stage.hang("h3", "apply-0", "apply-1", "apply-2", "apply-3");
            for (int group = 1; group <= GROUPS; group++) {
                var unused = hosts.host(1).propose(group, new byte[16], ThinLinkHosts.TIMEOUT, Routing.FORWARD);
            }
            int unlimited = record(hosts);
            assertThat(reports.values()).hasSize(GROUPS).allMatch(count -> count >= SECONDS - 1);

            hosts.stage.world().network().setBandwidth(3, 400);
            assertThat(record(hosts)).isLessThan(unlimited / 2);
            assertThat(reports.values()).hasSize(GROUPS).allMatch(count -> count >= SECONDS / 8);
        }
    }

    /** Returns the number of reports, once their rate has settled. */
    private int record(ThinLinkHosts hosts) {
        hosts.stage.runFor(15_000);
        reports.clear();
        hosts.stage.runFor(SECONDS * 1000);
        return reports.values().stream().mapToInt(Integer::intValue).sum();
    }

    private final class Recorder extends FaultyTransport {
        private final MessageDecoder decoder = new MessageDecoder();

        Recorder(Transport transport) {
            super(transport);
        }

        @Override
        public boolean send(String hostId, FrameParts frame) {
            ByteView bytes = new ByteView(TestFrames.bytes(frame));
            FrameType type = FrameCodec.type(bytes, 0);
            try {
                if (type == FrameType.CONTROL || type == FrameType.MESSAGES) {
                    decoder.decode(bytes, 0, bytes.capacity(), this::onMessage);
                }
            } catch (BadFrameException e) {
                throw new AssertionError(e);
            }
            return super.send(hostId, frame);
        }

        private void onMessage(Message message) {
            if (message instanceof Message.LagReport report && report.wantsReply()) {
                reports.merge(report.groupId(), 1, Integer::sum);
            }
        }
    }
}
